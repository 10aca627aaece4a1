/** The Prometheus endpoint of a node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type PodId, plan } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { AT_MS, spec } from '../../harness/api/world.ts'

const metrics = suite('metrics')
metrics.after.each(closeAll)

/** The name and labels of each sample, without its value. */
const seriesOf = (text: string): readonly string[] =>
  text
    .split('\n')
    .filter(line => line !== '' && !line.startsWith('#'))
    .map(line => line.replace(/ \S+$/, ''))

metrics(
  'a pod and its replacement on the same node export one series, with the values of the replacement',
  async () => {
    const { world, local } = await startApiCluster()
    world.apply(spec('web'))
    world.settle()
    const update = { parallelism: 1, order: 'start-first' } as const
    world.apply(spec('web', { update, pod: { ...spec('web').pod, labels: { version: '2' } } }))
    const id = 'next' as PodId
    const due = plan(world.log.state, { nowMs: AT_MS, seed: 1, podId: () => id })
    assert.ok(due, 'the new pod starts beside the old one')
    world.log.commit({ type: 'plan/Apply', plan: due, atMs: AT_MS })
    world.report({ id, state: 'starting', restarts: 3 })
    const { text } = await ask(local, '/metrics')
    const series = seriesOf(text)
    assert.equal(
      series.filter((each, at) => series.indexOf(each) !== at),
      [],
    )
    assert.match(text, /^tutti_pod_restarts_total\{workload="web",pod="web\.1"\} 3$/m)
  },
)

metrics.run()
