/**
 * Uploading key pairs and DNS-01 settings through the API, and how `tutti sites`, `tutti doctor` and the metrics report
 * certificates.
 */
import { createPrivateKey } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { chooseChallenge, readDnsProviders } from '../../../node/acme/dns/providers.ts'
import { serveCertificates } from '../../../node/acme/serving.ts'
import { createStore } from '../../../node/acme/store.ts'
import { findSiteProblems } from '../../../node/api/operations/sites.ts'
import { issue } from '../../../node/ca/cluster-ca.ts'
import type { SiteView } from '../../../node/dialects/native/schema/sites.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { clientOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import { AT_MS } from '../../harness/api/world.ts'

test.after.each(closeAll)

const DAY_MS = 86_400_000
const HOST = 'shop.example.org'
const SECRETS = '/tutti/v1/secrets'
const K8S_SECRETS = '/api/v1/namespaces/default/secrets'

type Values = Readonly<Record<string, string>>

const cluster = generateCluster(AT_MS)
const pairFor = (hosts: readonly string[], nowMs = AT_MS, issuer = cluster) => {
  const { cert, key } = issue(issuer, { name: 'test', hosts, nowMs })
  return { 'tls.crt': cert, 'tls.key': key }
}
const GOOD = pairFor([HOST])
const split = (pem: string): readonly string[] => pem.split(/(?=-----BEGIN)/)
const [LEAF = '', CA = ''] = split(GOOD['tls.crt'])
const [, OTHER_CA = ''] = split(pairFor([HOST], AT_MS, generateCluster(AT_MS))['tls.crt'])
const encrypt = (type: 'pkcs8' | 'sec1'): string =>
  createPrivateKey(GOOD['tls.key'])
    .export({ format: 'pem', type, cipher: 'aes-128-cbc', passphrase: 'x' })
    .toString()

const INVALID: readonly (readonly [Values, RegExp])[] = [
  [{ ...GOOD, 'tls.crt': pairFor([HOST])['tls.crt'] }, /does not match/],
  [{ ...GOOD, 'tls.key': encrypt('pkcs8') }, /passphrase/],
  [{ ...GOOD, 'tls.key': encrypt('sec1') }, /passphrase/],
  [{ ...GOOD, 'tls.crt': 'garbage' }, /tls.crt is not a certificate/],
  [{ ...GOOD, 'tls.key': '' }, /tls.key is not a private key/],
  [{ ...GOOD, 'tls.crt': LEAF + CA.slice(0, 200) }, /cannot load/],
  [{ ...GOOD, 'tls.crt': CA + LEAF }, /wrong order/],
  [{ ...GOOD, 'tls.crt': LEAF + OTHER_CA + CA }, /wrong order/],
  [{ ...GOOD, 'tls.crt': LEAF + CA.repeat(200) }, /64 KiB/],
  [pairFor([HOST], AT_MS - 31 * DAY_MS), /expired at 2025-12-31/],
  [pairFor([HOST], AT_MS + DAY_MS), /not valid before/],
]

const encode = (values: Values): Values =>
  Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  )

const start = async () => {
  const apiCluster = await startApiCluster()
  const deps = apiCluster.world.deps('ash')
  const admin = clientOf(apiCluster.local)
  return {
    apiCluster,
    deps,
    admin,
    write: (name: string, values: Values, create = false, client = admin) =>
      client.send('POST', SECRETS, { name, data: encode(values), create }),
    /** Stores a secret without validation, as an earlier version did. */
    async plant(name: string, values: Values): Promise<void> {
      const bytes = Object.entries(values).map(([key, value]) => [key, Buffer.from(value)])
      const spec = {
        type: 'config',
        name,
        secret: true,
        data: await deps.vault.seal(name, Object.fromEntries(bytes)),
      } as const
      apiCluster.world.log.commit({ type: 'object/Put', atMs: AT_MS, spec, checkIndex: null })
    },
    addSite: (name: string, site: object) =>
      admin.must('POST', WORKLOADS, workloadOf(name, { ports: [80] }, { sites: [site] })),
    certificates: async () =>
      (await admin.must('GET', '/tutti/v1/sites'))
        .json<{ items: SiteView[] }>()
        .items.map(site => site.certificate),
    doctor: async () => (await findSiteProblems(deps.consensus.state(), deps))?.join('\n') ?? '',
  }
}

test('an invalid key pair is rejected with its reason, whether or not a site uses the secret', async () => {
  const { admin, write, addSite } = await start()
  assert.is((await write('tls', GOOD, true)).status, 200)
  await addSite('shop', { host: HOST, certificate: 'tls' })
  for (const [values, reason] of INVALID) {
    const responses = [
      await write('unused', values, true),
      await write('tls', values),
      await admin.send('PATCH', `${K8S_SECRETS}/tls`, { data: encode(values) }),
    ]
    for (const { status, text } of responses) {
      assert.ok(status === 400 || status === 422, `${reason}: ${status} ${text}`)
      assert.match(text, reason)
    }
  }
  assert.match((await write('tls', { 'tls.crt': pairFor([HOST])['tls.crt'] })).text, /does not match/)
  assert.match(
    (await write('tls', pairFor(['other.org']))).text,
    /not valid for shop.example.org, only for other.org/,
  )
  assert.is((await write('tls', { ...GOOD, 'tls.crt': LEAF + LEAF + CA })).status, 200)
  assert.is((await write('tls', pairFor(['*.example.org']))).status, 200)
})

test('secrets written by released clients can be rewritten, and Kubernetes placeholders are accepted', async () => {
  const { admin, write, plant, addSite } = await start()
  const junk = { 'tls.crt': 'a', 'tls.key': 'b' }
  await admin.must('POST', K8S_SECRETS, {
    metadata: { name: 'chart' },
    type: 'kubernetes.io/tls',
    data: encode(junk),
  })
  await plant('tls', junk)
  await addSite('shop', { host: HOST, certificate: 'tls' })
  await addSite('typo', { host: 'shop.example.net', certificate: 'tls' })
  assert.is((await write('tls', { ...junk, note: 'new' })).status, 200)
  for (const pair of [GOOD, pairFor([HOST])])
    assert.is(
      (await write('tls', pair)).status,
      200,
      'a site that the certificate never covered does not block renewal',
    )
})

test('after an earlier version stores an unusable key pair, nodes serve the last usable one and report why', async () => {
  const { deps, plant, addSite, certificates, doctor } = await start()
  await plant('tls', GOOD)
  await addSite('shop', { host: HOST, certificate: 'tls' })
  for (const [values, reason] of INVALID.slice(0, 7)) {
    await plant('tls', values)
    assert.is(await serveCertificates(deps).textFor(HOST), `${GOOD['tls.crt']}\n${GOOD['tls.key']}`)
    const [certificate] = await certificates()
    assert.match(certificate?.problem ?? '', /an earlier version is served/)
    assert.match(await doctor(), reason)
  }
})

test('a site reports a certificate that is unusable or for another hostname', async () => {
  const { plant, addSite, certificates } = await start()
  await plant('other', pairFor(['other.org']))
  await plant('locked', { ...GOOD, 'tls.key': encrypt('pkcs8') })
  await addSite('shop', { host: HOST, certificate: 'other' })
  await addSite('blog', { host: 'blog.example.org', certificate: 'locked' })
  const [other, locked] = await certificates()
  assert.match(other?.problem ?? '', /not valid for shop.example.org/)
  assert.match(locked?.problem ?? '', /passphrase/)
  assert.is(locked?.endsAt, null)
})

test('a failing renewal of a valid certificate is reported by sites, doctor and metrics', async () => {
  const { deps, admin, addSite, certificates, doctor } = await start()
  const store = createStore(deps)
  await addSite('shop', { host: HOST })
  await store.putCertificate(HOST, GOOD['tls.crt'], GOOD['tls.key'])
  assert.is(await doctor(), '')
  await store.putStatus(HOST, {
    beganMs: 0,
    endsMs: 1,
    problem: 'too many',
    failures: 1,
    nextMs: AT_MS + DAY_MS,
  })
  const problem = 'the renewal failed: too many; next attempt at 2026-01-02T00:00:00Z'
  assert.equal(await certificates(), [{ endsAt: '2026-01-31T00:00:00.000Z', isOrdered: true, problem }])
  assert.match(await doctor(), problem)
  const { text } = await admin.must('GET', '/metrics')
  const labels = `{host="${HOST}"}`
  assert.match(text, `tutti_certificate_expiry_timestamp_seconds${labels} ${(AT_MS + 30 * DAY_MS) / 1_000}\n`)
  assert.match(text, `tutti_certificate_problem${labels} 1\n`)
})

const HOOK = { zones: 'example.org', hook: '/usr/local/bin/dns-hook', API_TOKEN: 'secret' }

test('only an admin can configure a DNS provider, and one stored by an earlier version is ignored', async () => {
  const { apiCluster, deps, admin, write, plant } = await start()
  const countProviders = async () => (await readDnsProviders(deps.consensus.state(), deps.vault)).length
  const token = await apiCluster.tokenFor('operator', { grants: ['secrets'] })
  const others = [
    clientOf(apiCluster.remote, { authorization: `Bearer ${token}` }),
    await tenantOf(apiCluster, 'default', ['secrets']),
  ]
  for (const client of others) {
    assert.is((await write('site.dns', HOOK, true, client)).status, 403)
    await client.isRefused('POST', K8S_SECRETS, { metadata: { name: 'site.dns-a' }, data: encode(HOOK) })
  }
  assert.is((await write('blue/site.dns', HOOK, true)).status, 200)
  await plant('site.dns', HOOK)
  assert.is((await write('site.dns', { zones: 'example.net' })).status, 409)
  assert.is(await countProviders(), 0)
  await admin.must('DELETE', `${SECRETS}/site.dns`)
  await write('site.dns', HOOK, true)
  await admin.must('POST', K8S_SECRETS, { metadata: { name: 'site.dns-a' }, data: encode(HOOK) })
  assert.is((await write('site.dns', { zones: 'example.net' })).status, 200)
  assert.is(await countProviders(), 2)
  for (const client of others) await client.isRefused('DELETE', `${SECRETS}/site.dns`)
  await plant('site.dns', { ...HOOK, hook: '/bin/other' })
  assert.is(await countProviders(), 1)
})

test('invalid DNS provider or external account binding settings are rejected', async () => {
  const { admin, write } = await start()
  const update = { zones: 'example.org', server: 'ns.example.org:53', 'tsig-key': 'k', 'tsig-secret': 'AAAA' }
  const cases: readonly (readonly [string, Values, RegExp])[] = [
    ['site.dns', { ...HOOK, zones: '' }, /zones must/],
    ['site.dns', { ...HOOK, hook: 'dns-hook' }, /absolute path/],
    ['site.dns', { ...HOOK, namespace: 'red' }, /namespace is not one of/],
    ['site.dns', { ...HOOK, ...update }, /either server/],
    ['site.dns', { ...HOOK, resolvers: 'dns.example.org' }, /IP addresses/],
    ['site.dns', { ...update, 'tsig-algorithm': 'hmac-md5' }, /tsig-algorithm must/],
    ['site.dns', { ...update, 'tsig-secret': 'no base64' }, /tsig-secret must/],
    ['site.eab', { 'key-id': 'a' }, /hmac-key/],
  ]
  for (const [name, values, reason] of cases) assert.match((await write(name, values, true)).text, reason)
  const asConfig = await admin.send('POST', '/tutti/v1/configs', {
    name: 'site.dns',
    data: encode(update),
    create: true,
  })
  assert.match(asConfig.text, /must be a secret/)
})

test('a DNS provider serves only its zones and namespaces, and a wildcard site reports a missing one', async () => {
  const { deps, write, addSite, certificates } = await start()
  await write('site.dns', HOOK, true)
  await write('site.dns-lan', { ...HOOK, zones: 'lan.example.org', names: 'all', namespaces: '*' }, true)
  const providers = await readDnsProviders(deps.consensus.state(), deps.vault)
  const choose = (host: string, namespace = 'default'): string => {
    const choice = chooseChallenge(providers, host, namespace)
    return choice.type === 'dns-01' ? choice.provider.name : choice.type
  }
  assert.equal(
    ['*.example.org', HOST, '*.notexample.org', '*.org', 'a.lan.example.org', '*.lan.example.org'].map(host =>
      choose(host),
    ),
    ['site.dns', 'http-01', 'none', 'none', 'site.dns-lan', 'site.dns-lan'],
  )
  assert.equal([choose('*.example.org', 'red'), choose('a.lan.example.org', 'red')], ['none', 'site.dns-lan'])
  await addSite('red/apps', { host: '*.example.org' })
  await addSite('net', { host: '*.example.net' })
  const [red, net] = await certificates()
  assert.match(red?.problem ?? '', /does not list red/)
  assert.match(net?.problem ?? '', /a DNS provider for its zone/)
})

test.run()
