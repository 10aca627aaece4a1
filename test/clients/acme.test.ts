/**
 * An in-process leader orders certificates from Pebble: with external account binding, behind a redirecting front
 * proxy, and by DNS-01 with Knot.
 */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCertificates } from '../../node/acme/start.ts'
import { systemClock } from '../../node/async/clock.ts'
import { issue } from '../../node/ca/cluster-ca.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import type { SiteView } from '../../node/dialects/native/schema/sites.ts'
import { generateCluster } from '../../node/membership/generate-cluster.ts'
import { type Certificates, NO_CERTIFICATES } from '../../node/network/sites/certificates.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../harness/api/api-cluster.ts'
import { clientOf, WORKLOADS, workloadOf } from '../harness/api/tenants/tenant.ts'
import { type Pebble, startPebble } from '../harness/network/acme-server.ts'
import { type Knot, startKnot, TSIG } from '../harness/network/knot.ts'
import { must, until } from '../harness/run-command.ts'

/** Addresses of this test's own network namespace. The preflight does not connect to loopback. */
const [NODE, FRONT] = ['192.0.2.10', '192.0.2.20']
/** The address of Pebble and Knot. */
const SERVERS = '127.0.78.1'
const HMAC_KEY = Buffer.alloc(32, 251).toString('base64url')
const RFC_2136 = { server: SERVERS, 'tsig-key': TSIG.name, 'tsig-secret': TSIG.secret }
const WITHIN_MS = 60_000

/** Where the front proxy redirects a request, by the first label of its hostname. */
const REDIRECTS: Readonly<Record<string, string>> = {
  secure: 'https://secure.front.example.com',
  loop: 'http://loop.front.example.com',
  inside: 'http://loopback.example.com',
  literal: `http://${NODE}`,
  port: 'http://shop.example.com:8080',
}

const test = suite('ACME')
const listeners: Server[] = []
let pebble: Pebble
let knot: Knot
let cluster: ApiCluster
let certificates: Certificates = NO_CERTIFICATES
let stop = (): void => undefined
let loopbackRequests = 0
let siteCount = 0

const serveChallenge: RequestListener = async ({ url = '' }, response) => {
  const text = await certificates.answerTo(url.slice(url.lastIndexOf('/') + 1))
  response.writeHead(text === null ? 404 : 200).end(text)
}

const listen = async (server: Server, address: string, port: number): Promise<void> => {
  listeners.push(server)
  await once(server.listen(port, address), 'listening')
}

const startLeader = (): void => {
  const network = {
    certify(given: Certificates): void {
      certificates = given
    },
  }
  stop = startCertificates({ node: cluster.world.deps('ash'), network, clock: systemClock(), log: silentLog })
}

const put = async (kind: string, name: string, values: Readonly<Record<string, string>>): Promise<void> => {
  const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]))
  const create = !cluster.world.log.state.objects.has(`config/${name}`)
  await clientOf(cluster.local).must('POST', `/tutti/v1/${kind}s`, { name, data, create })
}

const addSites = (...hosts: readonly string[]): Promise<unknown> =>
  clientOf(cluster.local).must(
    'POST',
    WORKLOADS,
    workloadOf(`web-${++siteCount}`, { ports: [80] }, { sites: hosts }),
  )

const findReport = async (host: string): Promise<SiteView['certificate'] | undefined> => {
  const { items } = (await clientOf(cluster.local).must('GET', '/tutti/v1/sites')).json<{
    items: SiteView[]
  }>()
  return items.find(site => site.host === host)?.certificate
}

const awaitProblem = (host: string): Promise<string> =>
  until(`a certificate error for ${host}`, WITHIN_MS, async () => (await findReport(host))?.problem ?? null)

const awaitCertificate = async (host: string): Promise<void> => {
  let seen = ''
  const find = async (): Promise<string | null> => {
    const report = await findReport(host)
    seen = report?.problem ?? ''
    return report?.endsAt ?? null
  }
  await until(`a certificate for ${host}`, WITHIN_MS, find, () => seen)
  const text = (await certificates.textFor(host.replace('*', 'any'))) ?? ''
  assert.is(new X509Certificate(text).subjectAltName, `DNS:${host}`)
}

const writeHook = (name: string, script: string): string => {
  const path = join(cluster.directory, name)
  writeFileSync(path, `#!/bin/sh\nset -e\n${script}\n`, { mode: 0o700 })
  return path
}

test.before(async () => {
  pebble = await startPebble({
    address: SERVERS,
    config: { externalAccountBindingRequired: true, externalAccountMACKeys: { team: HMAC_KEY } },
    badNoncePercent: 10,
  })
  for (const address of [NODE, FRONT]) must('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
  knot = await startKnot(SERVERS, {
    'example.com': [
      ...[
        `shop A ${NODE}`,
        `blog A ${NODE}`,
        `*.limited A ${NODE}`,
        `*.front A ${FRONT}`,
        'loopback A 127.0.0.1',
      ],
      '_acme-challenge.apps TXT "of somebody else"',
      '_acme-challenge.delegated CNAME delegated.challenges',
      '_acme-challenge.outside CNAME outside.example.net.',
      '_acme-challenge.across CNAME across.example.net.',
    ],
    'example.net': [],
    'example.org': [],
  })
  const front: RequestListener = ({ headers, url }, response) => {
    const target = REDIRECTS[headers.host?.split(/[.:]/)[0] ?? '']
    response
      .writeHead(target === undefined ? 200 : 301, target === undefined ? {} : { location: target + url })
      .end()
  }
  const untrusted = issue(generateCluster(0), { name: 'front', hosts: ['other.test'], nowMs: 0 })
  await listen(createServer(serveChallenge), NODE, 80)
  await listen(createServer(front), FRONT, 80)
  await listen(createTlsServer(untrusted, serveChallenge), FRONT, 443)
  await listen(
    createServer((_, response) => response.end(String(++loopbackRequests))),
    '127.0.0.1',
    80,
  )
  cluster = await startApiCluster(['ash'], { clock: systemClock() })
  const ca = readFileSync(pebble.serverCertificate, 'utf8')
  await put('config', 'site-authority', {
    directory: pebble.directory,
    'ca.crt': ca,
    email: 'me@example.com',
  })
  startLeader()
})

test.after(async () => {
  stop()
  for (const listener of listeners) listener.close().closeAllConnections()
  await closeAll()
  knot?.stop()
  pebble?.stop()
})

test('missing external account binding is reported, and certificates are issued once its secret exists', async () => {
  await addSites('shop.example.com')
  assert.match(await awaitProblem('shop.example.com'), /requires external account binding.*site\.eab/)
  await put('secret', 'site.eab', { 'key-id': 'team', 'hmac-key': `${HMAC_KEY}\n` })
  await addSites('blog.example.com')
  for (const host of ['shop.example.com', 'blog.example.com']) await awaitCertificate(host)
  assert.is(await certificates.answerTo('token-of-a-pod'), null)
})

test('the preflight follows a redirect to HTTPS, even if the certificate there is untrusted', async () => {
  await addSites('secure.front.example.com')
  await awaitCertificate('secure.front.example.com')
})

test("the preflight reports what an ACME server would reject, and never connects to the node's loopback", async () => {
  const reasons = {
    'other.front.example.com': /resolves to another server/,
    'loop.front.example.com': /redirects more than 10 times/,
    'inside.front.example.com': /internal address/,
    'literal.front.example.com': /do not follow/,
    'port.front.example.com': /do not follow/,
    'missing.example.com': /no address in DNS/,
  }
  await addSites(...Object.keys(reasons))
  for (const [host, reason] of Object.entries(reasons)) assert.match(await awaitProblem(host), reason)
  assert.is(loopbackRequests, 0)
})

test('RFC 2136 obtains a wildcard certificate, also through a CNAME, and removes only its own record', async () => {
  await put('secret', 'site.dns', { ...RFC_2136, zones: 'example.com' })
  await addSites('*.apps.example.com', '*.delegated.example.com', '*.outside.example.com')
  for (const host of ['*.apps.example.com', '*.delegated.example.com']) await awaitCertificate(host)
  assert.equal(await knot.txt('_acme-challenge.apps.example.com'), ['of somebody else'])
  assert.equal(await knot.txt('delegated.challenges.example.com'), [])
  assert.match(
    await awaitProblem('*.outside.example.com'),
    /outside\.example\.net, which is outside the zones/,
  )
})

test('a wrong TSIG secret is reported as BADSIG', async () => {
  await put('secret', 'site.dns-wrong', { ...RFC_2136, 'tsig-secret': 'AAAA', zones: 'wrong.example.com' })
  await addSites('*.wrong.example.com')
  assert.match(await awaitProblem('*.wrong.example.com'), /BADSIG \(check tsig-secret\)/)
})

test("a hook with lego's arguments validates a wildcard and a name without an address, one at a time", async () => {
  const calls = join(cluster.directory, 'calls')
  const hook = writeHook(
    'knot-hook',
    `echo "$1 $2" >> "$CALLS"
[ "$1" = present ] && change="zone-set example.org $2 60" || change="zone-unset example.org $2"
${knot.knotc} zone-begin example.org
${knot.knotc} -- $change TXT "$3"
${knot.knotc} zone-commit example.org`,
  )
  await put('secret', 'site.dns-hook', { hook, zones: 'example.org', names: 'all', CALLS: calls })
  await addSites('*.example.org', 'example.org')
  for (const host of ['*.example.org', 'example.org']) await awaitCertificate(host)
  assert.is(
    readFileSync(calls, 'utf8'),
    'present _acme-challenge.example.org.\ncleanup _acme-challenge.example.org.\n'.repeat(2),
  )
  assert.equal(await knot.txt('_acme-challenge.example.org'), [])
})

test('a failing hook and a record that does not propagate are reported without the output of the hook', async () => {
  const calls = join(cluster.directory, 'idle-calls')
  const failing = writeHook('failing', 'echo hunter2; exit 3')
  const idle = writeHook('idle', `echo "$1 $2" >> ${calls}`)
  await put('secret', 'site.dns-failing', { hook: failing, zones: 'failing.example.com' })
  await put('secret', 'site.dns-idle', {
    hook: idle,
    zones: 'across.example.com example.net',
    'propagation-seconds': '1',
  })
  await addSites('*.failing.example.com', '*.across.example.com')
  const problem = await awaitProblem('*.failing.example.com')
  assert.match(problem, /exit code 3/)
  assert.not.match(problem, 'hunter2')
  assert.match(
    await awaitProblem('*.across.example.com'),
    /across\.example\.net did not reach ns\.example\.net within 1 s/,
  )
  assert.is(readFileSync(calls, 'utf8'), 'present across.example.net.\ncleanup across.example.net.\n')
})

test('a rate limit is reported for each hostname, with the time of the next attempt', async () => {
  const base = `http://${NODE}:4000`
  const limited: RequestListener = ({ url }, response) => {
    const directory = { newNonce: `${base}/a`, newAccount: `${base}/a`, newOrder: `${base}/order` }
    const problem = { type: 'urn:ietf:params:acme:error:rateLimited', detail: 'too many certificates' }
    const headers = { 'replay-nonce': 'n', location: `${base}/a`, 'content-type': 'application/json' }
    if (url === '/order')
      response.writeHead(429, { ...headers, 'retry-after': '122400' }).end(JSON.stringify(problem))
    else response.writeHead(200, headers).end(JSON.stringify(directory))
  }
  await listen(createServer(limited), NODE, 4000)
  await put('config', 'site-authority', { directory: base })
  for (const host of ['first.limited.example.com', 'second.limited.example.com']) {
    await addSites(host)
    const [, time = ''] = /too many certificates; next attempt at (\S+)$/.exec(await awaitProblem(host)) ?? []
    assert.ok(Math.abs(Date.parse(time) - Date.now() - 122_400_000) < 2 * WITHIN_MS, time)
  }
})

test.run()
