/** NetworkPolicies in the API: validation, and how ineffective policies and failed reloads are reported. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Diagnosis } from '../../../node/api/operations/doctor/diagnosis.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { reportFailures } from '../../../node/presence/report-failures.ts'
import type { NodeNetwork } from '../../../scheduler/index.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask, type Endpoint } from '../../harness/api/client.ts'
import { AT_MS, spec } from '../../harness/api/world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const policies = suite('Kubernetes network policies')
policies.after.each(closeAll)

const GROUP = '/apis/networking.k8s.io/v1/namespaces/default'
const POLICIES = `${GROUP}/networkpolicies`

const document = (fields: object, kind = 'NetworkPolicy') => ({
  apiVersion: 'networking.k8s.io/v1',
  kind,
  metadata: { name: 'old', namespace: 'default' },
  spec: fields,
})
const create = (endpoint: Endpoint, fields: object) =>
  ask(endpoint, `${POLICIES}?dryRun=All`, { method: 'POST', body: document({ podSelector: {}, ...fields }) })
const peer = (one: object) => ({ ingress: [{ from: [one] }] })
const block = (cidr: string, ...except: readonly string[]) => peer({ ipBlock: { cidr, except } })
const port = (one: object) => ({ egress: [{ ports: [one] }] })

const diagnose = async (endpoint: Endpoint, name: string): Promise<Diagnosis> =>
  (await ask(endpoint, '/tutti/v1/doctor')).items<Diagnosis>().find(({ check }) => check === name)!

const [PEER, PORT] = ['spec.ingress[0].from[0]', 'spec.egress[0].ports[0]']
const INVALID: readonly (readonly [fields: object, path: string])[] = [
  [block('10.0.0.0/8 counter return\nip saddr 10.1.0.0/16'), `${PEER}.ipBlock.cidr`],
  [block('10.0.0.0/8\n'), `${PEER}.ipBlock.cidr`],
  [block('10.0.0.1'), `${PEER}.ipBlock.cidr`],
  [block('10.0.0.0/33'), `${PEER}.ipBlock.cidr`],
  [block('fe80::%eth0/64'), `${PEER}.ipBlock.cidr`],
  [block(''), `${PEER}.ipBlock.cidr`],
  [block('10.0.0.0/8', '10.1.0.0/16', '}'), `${PEER}.ipBlock.except[1]`],
  [block('10.0.0.0/8', '10.0.0.0/8'), `${PEER}.ipBlock.except[0]`],
  [block('10.0.0.0/8', '11.0.0.0/16'), `${PEER}.ipBlock.except[0]`],
  [block('0.0.0.0/0', '::ffff:10.0.0.0/104'), `${PEER}.ipBlock.except[0]`],
  [peer({}), PEER],
  [peer({ podSelector: {}, ipBlock: { cidr: '10.0.0.0/8' } }), PEER],
  [peer({ podSelector: { matchLabels: { a: '"' } } }), `${PEER}.podSelector.matchLabels`],
  [
    { podSelector: { matchExpressions: [{ key: 'a', operator: 'In' }] } },
    'spec.podSelector.matchExpressions[0].values',
  ],
  [port({ port: 0 }), `${PORT}.port`],
  [port({ port: '80 accept' }), `${PORT}.port`],
  [port({ protocol: 'tcp' }), `${PORT}.protocol`],
  [port({ port: 80, endPort: 79 }), `${PORT}.endPort`],
  [port({ port: 80, endPort: 65_536 }), `${PORT}.endPort`],
  [port({ port: 'http', endPort: 90 }), `${PORT}.endPort`],
  [port({ endPort: 90 }), `${PORT}.endPort`],
  [{ policyTypes: ['ingress'] }, 'spec.policyTypes[0]'],
  [{ ingress: Array.from({ length: 251 }, () => ({})) }, 'spec.ingress'],
]

policies('an invalid policy is rejected with its field path, and a valid one is accepted', async () => {
  const { local } = await startApiCluster()
  for (const [fields, path] of INVALID) {
    const response = await create(local, fields)
    assert.is(response.status, 422, `${path}: ${response.text}`)
    const { causes } = response.json<{ details: { causes: readonly { field: string }[] } }>().details
    assert.equal(
      causes.map(({ field }) => field),
      [path],
    )
  }
  for (const fields of [
    block('::/0', '2001:db8::/32'),
    block('10.1.2.3/8'),
    port({ protocol: 'SCTP', port: 9 }),
  ])
    assert.is((await create(local, fields)).status, 201, JSON.stringify(fields))
})

const storeDocument = ({ world }: ApiCluster, kind: string, stored: object): void =>
  void world.log.commit({
    type: 'object/Put',
    spec: { type: 'stored', kind, name: 'old' },
    manifest: { dialect: 'kubernetes', text: JSON.stringify(stored) },
    checkIndex: null,
    atMs: AT_MS,
  })

const annotate = async (endpoint: Endpoint, path: string): Promise<void> => {
  const body = { metadata: { annotations: { 'tutti/rewritten': 'true' } } }
  const response = await ask(endpoint, path, {
    method: 'PATCH',
    headers: { 'content-type': 'application/merge-patch+json' },
    body,
  })
  assert.is(response.status, 200, response.text)
}

policies('a policy or Ingress stored only as a document has a warning until it is rewritten', async () => {
  const cluster = await startApiCluster()
  const { local } = cluster
  storeDocument(cluster, 'networkpolicies', document({ podSelector: {}, ...block('nonsense') }))
  storeDocument(
    cluster,
    'ingresses',
    document({ defaultBackend: { service: { name: 'web', port: { number: 80 } } } }, 'Ingress'),
  )
  assert.match((await ask(local, `${POLICIES}/old`)).text, /"type":"Effective","status":"False"/)
  const { state, text } = await diagnose(local, 'policies')
  assert.is(state, 'warning')
  assert.match(text, /without effect until written again: networkpolicies\/old; ingresses\/old/)
  await annotate(local, `${POLICIES}/old`)
  await annotate(local, `${GROUP}/ingresses/old`)
  assert.not.match((await ask(local, `${POLICIES}/old`)).text, /Effective/)
  assert.is(
    (await diagnose(local, 'policies')).text,
    'invalid peers or ports allow nothing: networkpolicies/old',
  )
})

policies('a pod whose node cannot enforce its policy is reported by doctor and metrics', async () => {
  const { local, world } = await startApiCluster()
  world.apply(spec('open'))
  world.settle()
  assert.is((await diagnose(local, 'policies')).state, 'ok')
  world.apply(spec('db', { allowFrom: [] }))
  world.settle()
  assert.is(
    (await diagnose(local, 'policies')).text,
    'pods are open although a policy selects them: db.1 on ash',
  )
  assert.match((await ask(local, '/metrics')).text, /^tutti_policy_unenforced_pods 1$/m)
})

policies(
  'a failed reload emits an event, and appears in the metrics and doctor of another node',
  async () => {
    const { local, world } = await startApiCluster(['ash', 'birch'])
    const { consensus } = world.deps('birch')
    const row = () => [...world.log.state.nodes.values()].find(({ name }) => name === 'birch')!
    const facts = { ...row(), network: { pods: 'addresses', services: 'kernel' } } as const
    const clock = virtualClock()
    let failures: NonNullable<NodeNetwork['failures']> = {}
    let notify = (): void => undefined
    const network = {
      failures: () => failures,
      watchFailures(listener: () => void) {
        notify = listener
      },
    }
    const stop = reportFailures({ facts, network, consensus, clock, log: silentLog })
    const change = async (next: typeof failures): Promise<Diagnosis> => {
      failures = next
      notify()
      clock.advance(3_000)
      return diagnose(local, 'reloads')
    }
    const { state, text } = await change({ nftables: 'out of order', haproxy: 'bad file' })
    assert.is(state, 'failure')
    assert.match(text, /nftables on birch.*out of order; HAProxy on birch.*bad file/)
    const metrics = (await ask(local, '/metrics')).text
    assert.match(metrics, /^tutti_reload_failed\{member="birch",program="haproxy"\} 1$/m)
    assert.match(metrics, /^tutti_reload_failed\{member="ash",program="nftables"\} 0$/m)
    assert.is((await change({})).state, 'ok')
    stop()
    const events = (await ask(local, '/tutti/v1/events')).text
    assert.match(events, /"reload-failed","text":"nftables: out of order"[\s\S]*"reloaded","text":"nftables/)
  },
)

policies.run()
