// Network policies, resolved to the addresses and ports that each pod may connect with.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { policyOfDocument } from '../../../../node/dialects/kubernetes/kinds/networking/network-policy.ts'
import { type Allowed, addressOfNumber, podPoliciesOf } from '../../../../scheduler/index.ts'
import { NetworkWorld } from '../../../harness/network-world.ts'
import { container, id } from '../fixtures.ts'

const PORTS = [{ name: 'sql', container: 5432, host: null, protocol: 'tcp' as const }]

const world = () =>
  new NetworkWorld()
    .found('ash')
    .run('shop/db', ['10.80.1.2'], {}, { labels: { role: 'db' }, containers: [container({ ports: PORTS })] })
    .run('shop/web', ['10.80.1.3', '10.80.1.4'], {}, { labels: { role: 'web' } })
    .run('blog/web', ['10.80.1.5'], {}, { labels: { role: 'web' } })

const put = (to: NetworkWorld, name: string, spec: object): void =>
  void to.ok({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'networkpolicies', name, ...policyOfDocument({ spec } as never) },
    checkIndex: null,
  })

const listed = (intervals: NonNullable<Allowed['peers']>, format: (number: number) => string): string =>
  intervals
    .map(({ first, last }) => (first === last ? [first] : [first, last]).map(format).join('-'))
    .join(',')

/** Formats each rule, such as `10.80.1.2 from 10.80.1.3 tcp 5432`. `-` means that nothing is allowed. */
const formatRules = ({ state }: NetworkWorld): readonly string[] =>
  podPoliciesOf(state, id('ash')).flatMap(({ address, from, to }) =>
    (
      [
        ['from', from],
        ['to', to],
      ] as const
    ).flatMap(([direction, allowed]) =>
      allowed === null
        ? []
        : allowed.length === 0
          ? [`${address} ${direction} -`]
          : allowed.map(({ peers, ports }) =>
              [
                address,
                direction,
                peers === null ? 'all' : listed(peers, addressOfNumber),
                ...Object.entries(ports ?? {}).flatMap(([protocol, own]) =>
                  own.length === 0 ? [] : `${protocol} ${listed(own, String)}`,
                ),
              ].join(' '),
            ),
    ),
  )

test('without policies the list is empty, and an unrelated change returns the cached list', () => {
  const one = world()
  const none = podPoliciesOf(one.state, id('ash'))
  assert.equal(none, [])
  put(one, 'shop/closed', { podSelector: {} })
  const before = podPoliciesOf(one.state, id('ash'))
  one.apply({ name: 'other', count: 0 })
  assert.is(podPoliciesOf(one.state, id('ash')), before)
})

test('a policy applies to the pods that it selects in its namespace', () => {
  const one = world()
  put(one, 'shop/closed', { podSelector: { matchLabels: { role: 'db' } } })
  assert.equal(formatRules(one), ['10.80.1.2 from -'])
  put(one, 'shop/sql', {
    podSelector: { matchLabels: { role: 'db' } },
    ingress: [{ from: [{ podSelector: { matchLabels: { role: 'web' } } }], ports: [{ port: 'sql' }] }],
  })
  // Policies are additive.
  assert.equal(formatRules(one), ['10.80.1.2 from 10.80.1.3-10.80.1.4 tcp 5432'])
  one.ok({ type: 'object/Remove', key: 'networkpolicies/shop/sql', checkIndex: null })
  assert.equal(formatRules(one), ['10.80.1.2 from -'])
})

test('a rule can match other namespaces, CIDR blocks and port ranges', () => {
  const one = world()
  put(one, 'shop/any', {
    podSelector: { matchExpressions: [{ key: 'role', operator: 'In', values: ['db'] }] },
    policyTypes: ['Ingress', 'Egress'],
    ingress: [
      {
        from: [
          { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'blog' } }, podSelector: {} },
          { ipBlock: { cidr: '11.0.0.0/8', except: ['11.1.0.0/16'] } },
        ],
        ports: [{ port: 80, endPort: 90 }, { protocol: 'UDP' }],
      },
    ],
    egress: [{}],
  })
  assert.equal(formatRules(one), [
    '10.80.1.2 from 10.80.1.5,11.0.0.0-11.0.255.255,11.2.0.0-11.255.255.255 tcp 80-90 udp 1-65535',
    '10.80.1.2 to all',
  ])
})

test('allowFrom lists the workloads that may connect', () => {
  const one = world()
  const db = one.state.workloads.get('shop/db')!.spec
  one.ok({ type: 'workload/Apply', spec: { ...db, allowFrom: ['web'] }, checkIndex: null })
  assert.equal(formatRules(one), ['10.80.1.2 from 10.80.1.3-10.80.1.4'])
  one.ok({ type: 'workload/Apply', spec: { ...db, allowFrom: ['blog/web'] }, checkIndex: null })
  assert.equal(formatRules(one), ['10.80.1.2 from 10.80.1.5'])
})

test('allowFrom treats the runs of a job template as the template, in both directions', () => {
  const one = world()
  const db = one.state.workloads.get('shop/db')!.spec
  const backup = { ...db, name: 'shop/backup', kind: 'batch', parameters: {}, allowFrom: ['db'] } as const
  one.ok({ type: 'workload/Apply', spec: { ...db, allowFrom: ['backup'] }, checkIndex: null })
  one.ok({ type: 'workload/Apply', spec: backup, checkIndex: null })
  one.ok({ type: 'workload/Run', name: 'shop/backup' }).step()
  one.report(one.live('shop/backup-1')[0]!, { state: 'running', health: 'none', address: '10.80.1.6' })
  assert.equal(formatRules(one), ['10.80.1.2 from 10.80.1.6', '10.80.1.6 from 10.80.1.2'])
})

const DB = { podSelector: { matchLabels: { role: 'db' } } }
const block = (cidr: string, ...except: readonly string[]) => ({ ipBlock: { cidr, except } })

/** Returns what one stored, unvalidated ingress rule allows. */
const allowedBy = (rule: object): string => {
  const one = world()
  put(one, 'shop/db', { ...DB, ingress: [rule] })
  return formatRules(one).join('; ').replaceAll('10.80.1.2 from ', '')
}

test('an exception belongs to its own block, and blocks may overlap', () => {
  const from = [block('1.0.0.0/8', '1.128.0.0/9'), block('1.200.0.0/16'), block('1.2.3.4/24')]
  assert.is(allowedBy({ from }), '1.0.0.0-1.127.255.255,1.200.0.0-1.200.255.255')
  assert.is(
    allowedBy({ from: [block('0.0.0.0/0', '0.0.0.0/1', '255.0.0.0/8')] }),
    '128.0.0.0-254.255.255.255',
  )
})

test('an invalid or IPv6 peer or port allows nothing, and the rest of its rule still applies', () => {
  const peers = [
    ...['::/0', '', '1.2.3.4', '1.0.0.0/33', '01.0.0.0/8', '1.0.0.0/8\n', '1.0.0.0/8/x'].map(cidr =>
      block(cidr),
    ),
    block('1.0.0.0/8', '1.1.0.0/16 x'),
    block('1.0.0.0/8', '::/0'),
    {},
  ]
  for (const peer of peers) {
    assert.is(allowedBy({ from: [peer] }), '-', JSON.stringify(peer))
    assert.is(allowedBy({ from: [peer, block('2.2.2.2/32')] }), '2.2.2.2', JSON.stringify(peer))
  }
  const ports = [{ port: 0 }, { port: 65_536 }, { port: 1.5 }, { port: 9, endPort: 8 }, { endPort: 8 }]
  for (const port of [
    ...ports,
    { port: '80 accept' },
    { protocol: 'SCTP' },
    { protocol: 'UDP', port: 'sql' },
  ]) {
    assert.is(allowedBy({ ports: [port] }), '-', JSON.stringify(port))
    assert.is(allowedBy({ ports: [port, { port: 80 }] }), 'all tcp 80', JSON.stringify(port))
  }
})

test('empty policyTypes fall back to the default', () => {
  const one = world()
  put(one, 'shop/db', { ...DB, policyTypes: [], egress: [] })
  assert.equal(formatRules(one), ['10.80.1.2 from -'])
})

test('a named port of a destination opens that number on no other destination', () => {
  const one = world()
  put(one, 'blog/out', { podSelector: {}, policyTypes: ['Egress'], egress: [{ ports: [{ port: 'sql' }] }] })
  assert.equal(formatRules(one), ['10.80.1.5 to 10.80.1.2 tcp 5432'])
})

test('a pod has its policy before it has reported an address', () => {
  const one = world()
  one.apply({ name: 'shop/new', count: 1, allowFrom: [] }).step()
  assert.equal(podPoliciesOf(one.state, id('ash')), [
    { pod: one.slot('shop/new.1').id, address: null, from: [], to: null },
  ])
})

test('a policy over the limits of its namespace allows nothing, and changes no other policy', () => {
  const rules = Array.from({ length: 1_001 }, (_, at) => ({ ports: [{ port: at + 1 }] }))
  const blocks = Array.from({ length: 50_001 }, (_, at) => block(`${addressOfNumber(2 * at)}/32`))
  for (const ingress of [
    rules,
    [0, 1].map(half => ({ from: blocks.slice(half * 25_000, 25_000 + half * 25_001) })),
  ]) {
    const one = world()
    // An object has a size limit, so one policy may not be enough.
    put(one, 'shop/first', { ...DB, ingress: ingress.slice(0, 1) })
    put(one, 'shop/huge', { ...DB, ingress: ingress.slice(1) })
    put(one, 'shop/small', { ...DB, ingress: [{ ports: [{ protocol: 'UDP', port: 53 }] }] })
    put(one, 'blog/small', { podSelector: {}, ingress: [{ ports: [{ port: 80 }] }] })
    assert.equal(formatRules(one).slice(1), ['10.80.1.2 from all udp 53', '10.80.1.5 from all tcp 80'])
    assert.equal(podPoliciesOf(one.state, id('ash'))[0]?.overLimit, ['networkpolicies/shop/huge'])
  }
})

test.run()
