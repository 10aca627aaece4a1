/** Every node parses the proxy labels of every workload, so no input may crash or stall the parsers. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readIngress } from '../../../../scheduler/services/proxies/ingress-sites.ts'
import { parseRule } from '../../../../scheduler/services/proxies/label-rule.ts'
import { sitesInLabels } from '../../../../scheduler/services/sites/label-sites.ts'

/** The slowest input takes a few dozen milliseconds. Quadratic work on these sizes takes many seconds. */
const CPU_MS_MAX = 750
/** The maximum total length of a workload's labels. */
const LABELS_LENGTH_MAX = 256 * 1024

const withinBudget = <Result>(act: () => Result): Result => {
  const before = process.cpuUsage()
  const result = act()
  const { user, system } = process.cpuUsage(before)
  assert.ok((user + system) / 1_000 < CPU_MS_MAX, `it took ${(user + system) / 1_000} ms of CPU time`)
  return result
}

const PIECES = [
  ...'( ) ! && || , ` " \' / . * { {{ }} \\ a upstreams Host( constructor(`a`) __proto__(`a`)'.split(' '),
  ...[' ', '\n', '`a` ', 'Host(`a`)', 'Host(`a`,`b`)||', 'Path(`/a`)&&', 'PathRegexp(`^/a(|b`)'],
]
const piece = fc.constantFrom(...PIECES)
const short = fc.array(fc.oneof(piece, fc.string()), { maxLength: 12 }).map(parts => parts.join(''))
const flood = (unit: string, length: number): string => unit.repeat(Math.ceil(length / unit.length))
const long = fc
  .tuple(short, fc.array(piece, { minLength: 1, maxLength: 3 }), short, fc.constantFrom(15_000, 200_000))
  .map(([head, unit, tail, length]) => head + flood(unit.join(''), length) + tail)

test('any rule parses into a bounded list of routes', () => {
  const check = (text: string): void => {
    const { places } = withinBudget(() => parseRule(text))
    assert.ok(places.length > 0 && places.length <= 51, `${places.length} routes`)
  }
  fc.assert(fc.property(short, check), { numRuns: 500 })
  fc.assert(fc.property(long, check), { numRuns: 60 })
  for (const unit of PIECES)
    for (const [head, tail] of [
      ['', 'x'],
      ['Host(', 'x'],
      ['PathPrefix(`', 'x`)'],
    ])
      check(head + flood(unit, 16_000) + tail)
})

test('any label or annotation value is parsed in bounded time', () => {
  const base = {
    caddy: 'a.org',
    'caddy.reverse_proxy': '{{upstreams}}',
    'traefik.http.routers.a.rule': 'PathPrefix(`/a`)',
    'traefik.http.routers.a.middlewares': 'm',
    'traefik.http.middlewares.m.stripprefix.prefixes': '/a',
  }
  const names = [
    ...Object.keys(base),
    'tutti.sites',
    'traefik.http.routers.a.entrypoints',
    'caddy.header',
    'caddy.redir',
  ]
  const annotations = ['rewrite-target', 'whitelist-source-range', 'scheme', 'auth-signin'].flatMap(name => [
    `nginx.org/${name}`,
    `nginx.ingress.kubernetes.io/${name}`,
  ])
  const check = (value: string): void => {
    for (const name of names) withinBudget(() => sitesInLabels({ ...base, [name]: value }, 80))
    const metadata = { annotations: Object.fromEntries([value, ...annotations].map(name => [name, value])) }
    withinBudget(() => readIngress({ name: 'a' }, { metadata }))
  }
  fc.assert(fc.property(long, check), { numRuns: 10 })
  for (const unit of ['/', '.', ' ']) check(`a/{{upstreams${flood(unit, LABELS_LENGTH_MAX)}x`)
})

test('labels that multiply routes or middlewares are denied as a whole', () => {
  const hosts = Array.from({ length: 50 }, (_, at) => `"h${at}"`).join()
  const routers = (count: number, options: Readonly<Record<string, string>>) =>
    Object.fromEntries(
      Array.from({ length: count }, (_, at) =>
        Object.entries(options).map(([name, value]) => [`traefik.http.routers.r${at}.${name}`, value]),
      ).flat(),
    )
  const chain = Array.from({ length: 30_000 }, (_, at) => `m${at}`).join()
  for (const labels of [
    routers(100, { rule: `Host(${hosts})` }),
    {
      ...routers(400, { rule: 'Host(`a`)', middlewares: 'm' }),
      ...Object.fromEntries(
        Array.from({ length: 400 }, (_, at) => [
          `traefik.http.routers.r${at}.rule`,
          `Host(\`a\`) && ${at % 2 ? 'PathRegexp' : 'PathPrefix'}(\`/${at}\`)`,
        ]),
      ),
      'traefik.http.middlewares.m.ipallowlist.sourcerange': '10.0.0.0/8',
    },
    {
      caddy: Array.from({ length: 400 }, (_, at) => `h${at}`).join(),
      'caddy.reverse_proxy': '{{upstreams}}',
      'caddy.header.X-Long': 'a'.repeat(8_000),
    },
    routers(5_000, { rule: 'Host(`a`)' }),
    {
      ...routers(499, { rule: 'Host(`a`)', middlewares: 'm' }),
      'traefik.http.middlewares.m.chain.middlewares': chain,
    },
  ]) {
    const sites = withinBudget(() => sitesInLabels(labels, 80))
    assert.equal(
      sites.map(({ problem }) => problem !== undefined),
      [true],
    )
  }
})

test.run()
