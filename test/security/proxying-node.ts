/**
 * A child process of `network-policies.test.ts`: a node's network with a protected service that only the proxy
 * forwards. It sends the service's virtual address to its parent.
 */
import { tmpdir } from 'node:os'
import { systemClock } from '../../node/async/clock.ts'
import type { ConsensusStatus } from '../../node/consensus/consensus.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { policyOfDocument } from '../../node/dialects/kubernetes/kinds/networking/network-policy.ts'
import { openNetwork } from '../../node/network/network.ts'
import { servicesOf } from '../../scheduler/index.ts'
import { NetworkWorld } from '../harness/network-world.ts'
import { id } from '../unit/scheduler/fixtures.ts'

const [address = '', ...paths] = process.argv.slice(2)

const port = { name: 'main', port: 80, targetPort: 80, protocol: 'tcp', nodePort: 8_080 } as const
const office = { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr: '10.99.1.1/32' } }] }] }
const meaning = policyOfDocument({ spec: office } as never)
const world = new NetworkWorld().found('ash')
world
  .ok({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'networkpolicies', name: 'red/office', ...meaning },
    checkIndex: null,
  })
  .apply({
    name: 'red/db',
    count: 1,
    allowFrom: ['friend'],
    service: { ports: [port], balance: 'least-connections' },
  })
  .apply({ name: 'red/friend', count: 1 })
  .apply({ name: 'blue/other', count: 1 })
  .step()

const network = await openNetwork({
  config: {
    address,
    dataDirectory: tmpdir(),
    isOneMachine: false,
    network: 'auto',
    sitePorts: null,
    siteProxy: 'own',
  },
  detected: { kind: 'process', isLocal: true },
  clock: systemClock(),
  log: silentLog,
})
let notify = (): void => undefined
network.follow(id('ash'), {
  state: () => world.state,
  status: () => ({ appliedIndex: 0, commitIndex: 0, lastIndex: 0 }) as ConsensusStatus,
  subscribe(listener) {
    notify = listener as () => void
    return () => undefined
  },
  submit: () => Promise.reject(new Error('there is no leader')),
})
for (const [position, name] of ['red/db', 'red/friend', 'blue/other'].entries()) {
  const pod = world.slot(`${name}.1`)
  const place = (await network.pods.open(pod.id, [], address))!
  await network.pods.attach(pod.id, place, { path: paths[position]! })
  world.report(pod, { state: 'running', health: 'none', address: place.address })
  notify()
}
process.send?.(servicesOf(world.state).find(({ name }) => name === 'red/db')!.address)
process.on('disconnect', () => process.exit())
