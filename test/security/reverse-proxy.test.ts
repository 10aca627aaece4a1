/**
 * The HTTP contract on a real node, as root and with pod addresses: through the built-in proxy and through HAProxy, each with and without
 * rules, and through Traefik as the reference. Known differences are listed with their reasons in `test/harness/http/differences.ts`.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { observe } from '../harness/http/clause.ts'
import { Client, type Front, parseEcho, type Response } from '../harness/http/client.ts'
import { CONTRACT } from '../harness/http/contract.ts'
import {
  type Differences,
  HAPROXY_ALONE,
  HAPROXY_IN_FRONT,
  TRAEFIK_ALONE,
} from '../harness/http/differences.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { certificatesFor } from '../harness/network/site-world.ts'
import { HAPROXY, NETWORK_TOOLS, TRAEFIK } from '../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../harness/prerequisites/prerequisite.ts'
import { NODE_LAUNCHER } from '../harness/program/launcher.ts'
import { attempt, must, until } from '../harness/run-command.ts'

const LINK = 'sites0'
const [NODE, NODE_6, TRUSTED] = ['10.99.7.1', 'fd99:7::1', '10.99.7.2']
const SERVICES: Readonly<Record<string, string>> = { web: '10.84.7.1', api: '10.84.7.2', grpc: '10.84.7.3' }
const [PLAIN, RULES] = ['plain.test', 'rules.test']
const PATHS = { web: '/', api: '/api', grpc: '/rpc.Orders' }
const TRAEFIK_PORTS = { http: 8_080, https: 8_443 }
const READY_MS = 60_000
const BACKEND = new URL('../harness/http/backend.ts', import.meta.url).href
/** `ann`, with the password `myPassword`. */
const USERS = 'ann:$2y$05$c4WoMPo3SXsafkva.HHa6uXQZWr7oboPiC2bT/r7q1BB8I2s0BRqC'

let cluster: LocalCluster
let node: ChildProcess | undefined
let traefik: ChildProcess | undefined

const frontOf = (host: string, address = NODE): Front => ({ address, http: 80, https: 443, host })

const tutti = async (args: readonly string[], input?: string): Promise<void> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args, input)
  assert.is(code, 0, `${stdout}${stderr}`)
}

const get = async (front: Front, path: string, headers = {}): Promise<Response> => {
  const client = new Client(front)
  return client.http1(path, { headers }).finally(() => client.close())
}

const stop = async (child: ChildProcess | undefined): Promise<void> => {
  if (child?.exitCode === null && child.kill()) await once(child, 'exit')
}

const spawnLogged = (name: string, command: string, args: readonly string[]): ChildProcess => {
  const log = openSync(join(cluster.directory, `${name}.log`), 'a')
  const child = spawn(command, args, { stdio: ['ignore', log, log] })
  closeSync(log)
  return child
}

const waitUntil = (what: string, log: string, isTrue: () => Promise<boolean>): Promise<true> =>
  until(
    what,
    READY_MS,
    async () => (await isTrue().catch(() => false)) || null,
    () => readFileSync(join(cluster.directory, `${log}.log`), 'utf8').slice(-2_000),
  )

const startNode = async (siteProxy: 'own' | 'haproxy'): Promise<void> => {
  await stop(node)
  const { name, directory } = cluster.node(0)
  const flags = `--name ${name} --listen ${NODE}:7701 --runtime process --site-proxy ${siteProxy} --trusted-proxies 192.0.2.0/24,${TRUSTED}`
  node = spawnLogged('node', process.execPath, [
    NODE_LAUNCHER,
    'start',
    '--data',
    directory,
    ...flags.split(' '),
  ])
  await waitUntil(
    'the node',
    'node',
    async () => (await cluster.node(0).client(AbortSignal.timeout(10_000)).status()).hasQuorum,
  )
}

const waitForBackends = (front: Front, log = 'node'): Promise<true> =>
  waitUntil('all backends', log, async () => {
    const client = new Client(front)
    const responses = Promise.all([
      client.http2('/'),
      client.http2('/api'),
      client.http2('/rpc.Orders/State', { method: 'POST', headers: { 'content-type': 'application/grpc' } }),
    ])
    return (await responses.finally(() => client.close())).every(({ status }) => status === 200)
  })

/**
 * A restarted node may configure HAProxy before it knows the pods, and reload it later. Only HAProxy alone forwards a
 * header that `Connection` names.
 */
const waitForDirectRoutes = (): Promise<true> =>
  waitUntil('HAProxy to reach the pods directly', 'node', async () => {
    return (await get(frontOf(PLAIN), '/hop')).headers['x-hop'] !== undefined
  })

const workloadOf = (name: string, sites: readonly object[]): object => {
  const server = name === 'grpc' ? 'createGrpcBackend()' : `createBackend('${name}')`
  return {
    name,
    sites,
    service: { ports: [80], address: SERVICES[name] },
    pod: {
      networks: ['sites'],
      containers: [
        {
          command: [
            process.execPath,
            '-e',
            `import('${BACKEND}').then(backend => backend.${server}.listen(80))`,
          ],
          ports: [80],
        },
      ],
    },
  }
}

test.before(async () => {
  needRoot()
  for (const prerequisite of [NETWORK_TOOLS, HAPROXY, TRAEFIK]) need(prerequisite)
  must('ip', ['link', 'add', LINK, 'type', 'bridge'])
  for (const address of [`${NODE}/24`, `${TRUSTED}/24`]) must('ip', ['address', 'add', address, 'dev', LINK])
  must('ip', ['address', 'add', `${NODE_6}/64`, 'dev', LINK, 'nodad'])
  must('ip', ['link', 'set', LINK, 'up'])
  cluster = LocalCluster.create()
  cluster.prepare()
  await startNode('own')
  const pem = join(cluster.directory, 'site.pem')
  writeFileSync(pem, (await certificatesFor(PLAIN, RULES).textFor(PLAIN))!)
  await Promise.all([
    tutti(['secret', 'create', 'tls', '--from-file', `tls.crt=${pem}`, '--from-file', `tls.key=${pem}`]),
    tutti(['secret', 'create', 'staff', '--from-literal', `htpasswd=${USERS}`]),
  ])
  const guarded = [
    { host: 'guarded.test', https: 'off' },
    { host: 'guarded.test', https: 'off', path: '/admin', basicAuth: { secret: 'staff', key: 'htpasswd' } },
    { host: 'office.test', https: 'off', allowIps: ['203.0.113.0/24', NODE_6] },
    { host: 'sso.test', https: 'off', forwardAuth: 'http://api/refused' },
  ]
  const open = Object.entries(PATHS).map(([name, path]) => {
    const site = { path, https: 'optional', certificate: 'tls' }
    return workloadOf(name, [
      { ...site, host: PLAIN },
      { ...site, host: RULES, hsts: true, compress: true },
    ])
  })
  // The guarded sites need their own service, or HAProxy would also forward the open sites to the built-in proxy.
  const workloads = [...open, workloadOf('guarded', guarded)]
  await tutti(['apply', '-f', '-'], workloads.map(workload => JSON.stringify(workload)).join('\n---\n'))
})

test.after(async () => {
  await Promise.all([stop(node), stop(traefik)])
  await cluster?.stop()
  attempt('ip', ['link', 'delete', LINK])
})

/** Fails for every clause that the proxy violates, and for every listed difference that no longer exists. */
const checkContract = async (front: Front, differences: Differences): Promise<void> => {
  const mismatches: string[] = []
  for (const clause of CONTRACT) {
    const { observed: expected } = differences[clause.rule] ?? { observed: clause.expected }
    if (expected === undefined) continue
    const observed = await observe(clause, front).catch(thrown => `${thrown}`)
    if (!isDeepStrictEqual(observed, expected))
      mismatches.push(`${clause.rule}: ${JSON.stringify(observed)} instead of ${JSON.stringify(expected)}`)
  }
  assert.ok(mismatches.length === 0, mismatches.join('\n'))
}

for (const siteProxy of ['own', 'haproxy'] as const) {
  const name = siteProxy === 'own' ? 'the built-in proxy' : 'HAProxy'

  test(`${name} listens on ports 80 and 443, alongside services with the same ports`, async () => {
    if (siteProxy === 'haproxy') await startNode(siteProxy)
    await waitForBackends(frontOf(PLAIN))
    await waitForBackends(frontOf(RULES))
    await waitUntil(
      'the guarded pod',
      'node',
      async () => (await get(frontOf('guarded.test'), '/')).status === 200,
    )
    if (siteProxy === 'haproxy') await waitForDirectRoutes()
    const listeners = must('ss', ['-Hltnp'])
      .split('\n')
      .filter(line => /(?:0\.0\.0\.0|\[::\]):(?:80|443) /.test(line))
    assert.equal(
      listeners.map(line => line.includes('"haproxy"')),
      Array(4).fill(siteProxy === 'haproxy'),
      listeners.join('\n'),
    )
    assert.is(parseEcho(await get(frontOf(PLAIN, SERVICES.api), '/')).name, 'api')
    assert.is(
      (await get(frontOf(PLAIN, '10.84.7.8'), '/')).end,
      'broken',
      'an unused virtual address serves no site',
    )
  })

  test(`${name} satisfies the HTTP contract`, () =>
    checkContract(frontOf(PLAIN), siteProxy === 'own' ? {} : HAPROXY_ALONE))

  test(`${name} satisfies the HTTP contract for a site with rules`, () =>
    checkContract(frontOf(RULES), siteProxy === 'own' ? {} : HAPROXY_IN_FRONT))

  test(`${name} serves IPv6 clients`, async () => {
    const client = new Client(frontOf(PLAIN, NODE_6))
    for (const version of ['http1', 'http2'] as const)
      assert.equal(parseEcho(await client[version]('/')).headers['x-forwarded-for'], [NODE_6])
    client.close()
  })

  test(`${name} enforces basic auth, forward auth, and IP allowlists by the real client address`, async () => {
    const statusOf = async (...args: Parameters<typeof get>): Promise<number> => (await get(...args)).status
    const login = { authorization: `Basic ${btoa('ann:myPassword')}` }
    for (const path of ['/admin', '//ADMIN'])
      assert.equal(
        [await statusOf(frontOf('guarded.test'), path), await statusOf(frontOf('guarded.test'), path, login)],
        [401, 200],
      )
    assert.is((await get(frontOf('sso.test'), '/')).body, 'no')
    const forged = { 'x-forwarded-for': '203.0.113.9', 'x-tutti-peer': '203.0.113.9' }
    const from = (source: string, host: string): Front => ({ ...frontOf(host, source), source })
    const statuses = [NODE, NODE_6, TRUSTED].map(source => statusOf(from(source, 'office.test'), '/', forged))
    assert.equal(await Promise.all(statuses), [403, 200, 200])
    assert.equal(parseEcho(await get(from(TRUSTED, PLAIN), '/', forged)).headers['x-forwarded-for'], [
      '203.0.113.9',
    ])
  })
}

test('Traefik satisfies the same contract', async () => {
  const routers = Object.entries(PATHS).flatMap(([service, path]) => {
    const router = { service, rule: `Host(\`${PLAIN}\`) && PathPrefix(\`${path}\`)` }
    return [
      [service, { ...router, entryPoints: ['http'] }],
      [`${service}-tls`, { ...router, entryPoints: ['https'], tls: {} }],
    ]
  })
  const services = Object.entries(SERVICES).map(([name, address]) => {
    return [
      name,
      { loadBalancer: { servers: [{ url: `${name === 'grpc' ? 'h2c' : 'http'}://${address}` }] } },
    ]
  })
  const file = join(cluster.directory, 'traefik.yaml')
  writeFileSync(
    file,
    JSON.stringify({
      http: { routers: Object.fromEntries(routers), services: Object.fromEntries(services) },
    }),
  )
  traefik = spawnLogged('traefik', need(TRAEFIK), [
    `--providers.file.filename=${file}`,
    '--global.checknewversion=false',
    ...Object.entries(TRAEFIK_PORTS).map(([name, port]) => `--entrypoints.${name}.address=${NODE}:${port}`),
  ])
  const front = { ...frontOf(PLAIN), ...TRAEFIK_PORTS }
  await waitForBackends(front, 'traefik')
  await checkContract(front, TRAEFIK_ALONE)
})

test.run()
