/** How the agent combines the hooks of dialects with a container's own spec. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { RunSource } from '../../../node/agent/assignments/assignments.ts'
import type { PodHooks } from '../../../node/agent/assignments/pod-hooks.ts'
import { resolveRun } from '../../../node/agent/assignments/resolve.ts'
import { serviceAccountHooks } from '../../../node/dialects/kubernetes/kinds/pod-spec/service-account.ts'
import type { State } from '../../../scheduler/index.ts'
import { AgentWorld, containerSpec } from '../../harness/agent-world.ts'

const STATE: State = new AgentWorld().log.state()
const SPEC = containerSpec({ mounts: [{ path: '/own', source: { emptyDir: 'own' } }] })

const resolve = (podHooks: readonly PodHooks[], template = {}, containers: readonly object[] = []) => {
  const source = {
    node: { name: 'alder' },
    pod: { id: 'p1', workload: 'web', slot: 1, ports: [], containers },
    template: { labels: {}, containers: [SPEC], ...template },
  } as unknown as RunSource
  return resolveRun(source, SPEC, { state: () => STATE, configs: { open: async () => new Map() }, podHooks })
}

test("later hooks override the variables of earlier ones, but not Tutti's own", async () => {
  const found = await resolve([
    { variables: () => ({ FIRST: '1', BOTH: '1' }) },
    {},
    { variables: () => ({ BOTH: '2', TUTTI_NODE: 'other' }) },
  ])
  const env = found.type === 'ready' ? found.run.env : {}
  assert.equal([env.FIRST, env.BOTH, env.TUTTI_NODE], ['1', '2', 'alder'])
})

test('the mounts of hooks follow those of the spec', async () => {
  const found = await resolve([{ mounts: () => [{ path: '/added', source: { type: 'files', files: [] } }] }])
  assert.equal(found.type === 'ready' && found.run.mounts?.map(({ path }) => path), ['/own', '/added'])
})

test('a missing service account delays only the first start of a container', async () => {
  const hooks = [serviceAccountHooks(() => ({ token: '', authority: '' }))]
  const text = 'there is no service account "web"'
  assert.equal(await resolve(hooks, { serviceAccount: 'web' }), {
    type: 'waits',
    reason: `waits: ${text}`,
    trouble: { type: 'creation', text },
  })
  const restarted = await resolve(hooks, { serviceAccount: 'web' }, [{ name: SPEC.name, startedAtMs: 1 }])
  assert.is(restarted.type, 'ready')
  assert.is((await resolve(hooks, { serviceAccount: 'default' })).type, 'ready')
})

test.run()
