/** Tenant input cannot inject HAProxy syntax or affect the sites of another namespace. */
import { spawnSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Balancer } from '../../node/network/proxy/balancer.ts'
import { NO_CERTIFICATES } from '../../node/network/sites/certificates.ts'
import { certificateFiles, haproxyText } from '../../node/network/sites/haproxy/haproxy-text.ts'
import { haproxyInput } from '../../node/network/sites/haproxy/sites.ts'
import { type SiteEntry, SiteTable } from '../../node/network/sites/table.ts'
import { addBoundaryTests } from '../harness/network/site-boundaries.ts'
import { certificatesFor, SiteWorld, site } from '../harness/network/site-world.ts'
import { HAPROXY } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'

const world = new SiteWorld()
const directory = mkdtempSync(join(tmpdir(), 'tutti-haproxy-'))
test.before(() => void need(HAPROXY))
test.after.each(() => world.end())
test.after(() => rmSync(directory, { recursive: true, force: true }))

addBoundaryTests(test, world, true)

const PIECES = [
  ...'" \' % %[src] %20 # { } \\ $ $HOME ( ) [ ] * + , - -f . / : @ = ::/0 2001:db8::/32 fe80::1%eth0 a é'.split(
    ' ',
  ),
  ...['\n', '\r', '\t', '\0', ' ', ' || TRUE', '\n  http-request deny\n', 'a'.repeat(5_000)],
]
const hostile = fc.array(fc.constantFrom(...PIECES), { maxLength: 3 }).map(parts => parts.join(''))
/** Most fields are valid in each example, or the first invalid one would hide the others. */
const mostly = <Value>(valid: readonly Value[], invalid: fc.Arbitrary<Value>): fc.Arbitrary<Value> =>
  fc.oneof({ arbitrary: fc.constantFrom(...valid), weight: 2 }, { arbitrary: invalid, weight: 1 })

const routeTo = (name: string, address: string, port: number): Balancer =>
  ({
    policy: { name, sleeper: null, isLeastConnections: false },
    targets: [{ name, node: null, address, port, avoidedUntilMs: 0 }],
  }) as unknown as Balancer

const blueEntry = (number: number): fc.Arbitrary<SiteEntry> =>
  fc
    .record({
      host: mostly(
        [`b${number}.org`, `*.b${number}.org`],
        fc.oneof(
          hostile,
          hostile.map(text => `*.${text}`),
        ),
      ),
      path: fc.oneof(
        hostile,
        hostile.map(text => `/${text}`),
        hostile.map(text => `/a${text}`),
      ),
      name: hostile,
      address: mostly(['10.0.0.2', '2001:db8::2'], fc.oneof(hostile, fc.constant('nowhere.invalid'))),
      port: mostly([80], fc.constantFrom(0, -1, 1.5, 65_536, 99_999, Number.NaN)),
      flags: fc.subarray(['stripsPath', 'isSticky', 'isExact']),
    })
    .map(({ host, path, name, address, port, flags }) => ({
      site: site(host, `blue/${name}`, {
        path,
        port: name,
        ...Object.fromEntries(flags.map(flag => [flag, true])),
      }),
      route: routeTo(name, address, port),
    }))

const RED: SiteEntry = {
  site: site('red.org', 'red/web', { path: '/app', stripsPath: true }),
  route: routeTo('red', '10.9.9.9', 80),
}

/** Returns the configuration, after HAProxy has accepted it. */
const generate = async (
  entries: readonly SiteEntry[],
  pems: Readonly<Record<string, string>>,
): Promise<string> => {
  const textFor = async (host: string) => pems[host] ?? null
  const { sites, certificates } = await haproxyInput(new SiteTable(entries), { ...NO_CERTIFICATES, textFor })
  const folder = join(directory, 'certificates')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder)
  for (const [name, content] of certificateFiles(folder, certificates))
    writeFileSync(join(folder, name), content)
  const own = join(directory, 'own.sock')
  const text = haproxyText(sites, {
    http: ':80',
    https: ':443',
    own,
    connectionsMax: 100,
    certificates: folder,
  })
  const file = join(directory, 'haproxy.cfg')
  writeFileSync(file, text)
  const { status, stderr } = spawnSync(need(HAPROXY), ['-c', '-f', file], { encoding: 'utf8' })
  assert.is(status, 0, stderr)
  return text
}

/**
 * Returns the configuration without the rules and backends of blue's sites. Backends are numbered by position, so the
 * numbers are removed.
 */
const withoutBlue = (text: string): string =>
  text
    .split(/^(?=\S)/m)
    .filter(section => !section.startsWith('backend site-') || section.includes('10.9.9.9'))
    .join('')
    .split('\n')
    .filter(
      line => !/^ {2}use_backend (?:own|own-grpc|site-\S+) if /.test(line) || /site-.* red\.org /.test(line),
    )
    .join('\n')
    .replace(/site-\d+/g, 'site')

const pemFor = async (host: string): Promise<string> => (await certificatesFor(host).textFor(host))!

test("hostile strings in any field yield a valid configuration, and do not change other namespaces' rules", async () => {
  const pems = { 'red.org': await pemFor('red.org') }
  const alone = withoutBlue(await generate([RED], pems))
  const entries = fc.tuple(...Array.from({ length: 40 }, (_, number) => blueEntry(number)))
  await fc.assert(
    fc.asyncProperty(entries, async blue =>
      assert.is(withoutBlue(await generate([...blue, RED], pems)), alone),
    ),
    { numRuns: 40, endOnFailure: true },
  )
})

test('a certificate that HAProxy could not load is omitted', async () => {
  const good = await pemFor('red.org')
  const chain = good.slice(0, good.indexOf('-----BEGIN PRIVATE'))
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const bad = [
    'junk\njunk',
    chain,
    `${chain}${privateKey.export({ format: 'pem', type: 'pkcs8' })}`,
    `${good}\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`,
    `-----BEGIN DH PARAMETERS-----\n%%\n${good}`,
  ]
  const blue = bad.map((_, at) => ({
    site: site(`b${at}.org`, 'blue/web'),
    route: routeTo('b', '10.0.0.2', 80),
  }))
  await generate([RED, ...blue], {
    'red.org': good,
    ...Object.fromEntries(bad.map((pem, at) => [`b${at}.org`, pem])),
  })
})

test("a certificate that names another namespace's host is not presented for it", async () => {
  const forged = (await certificatesFor('blue.org', 'red.org', 'www.red.org').textFor('blue.org'))!
  const pems = new Map([
    ['blue.org', forged],
    ['', forged],
    ['red.org', await pemFor('red.org')],
    ['*.red.org', await pemFor('*.red.org')],
  ])
  await world.start({ ...NO_CERTIFICATES, textFor: async host => pems.get(host) ?? null }, true)
  const app = await world.app('app')
  await world.serve(
    [...pems.keys()].map(host => site(host)),
    { web: [app.port] },
  )
  const namesFor = async (servername: string): Promise<string | undefined> => {
    const socket = connect({
      host: '127.0.0.1',
      port: world.ports.https,
      servername,
      rejectUnauthorized: false,
    })
    await once(socket, 'secureConnect')
    const { subjectaltname } = socket.getPeerCertificate()
    socket.destroy()
    return subjectaltname
  }
  assert.equal([await namesFor('red.org'), await namesFor('www.red.org')], ['DNS:red.org', 'DNS:*.red.org'])
})

test.run()
