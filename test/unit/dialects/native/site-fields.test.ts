// The short forms of sites in a workload file.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { changesOf, issueText } from '../../../../node/dialects/native/workload-file.ts'
import { parseWorkload } from '../../../harness/docs/workload-schema.ts'

type Fields = Readonly<Record<string, unknown>>

const parse = (sites: unknown, container: Fields = { image: 'nginx' }, more: Fields = {}) =>
  parseWorkload({ name: 'shop', sites, pod: { containers: [container] }, ...more })

/** Returns `host/path port` for each site, or the validation errors. */
const summarize = (...args: Parameters<typeof parse>): string => {
  const parsed = parse(...args)
  if (!parsed.ok) return parsed.issues.map(issueText).join('; ')
  const { sites = [], service } = parsed.spec
  const ports = new Map(service?.ports?.map(port => [port.name, port.port]))
  // The API returns the spec in this form, and must accept it again.
  assert.equal(parseWorkload(parsed.spec), parsed)
  return sites.map(({ host, path = '', port }) => `${host}${path} ${ports.get(port)}`).join(', ')
}

test("a site's port defaults to the service's port, then the container's, then 80", () => {
  assert.is(summarize('shop.example.com'), 'shop.example.com 80')
  assert.is(summarize('shop.example.com', { image: 'app', ports: [3000, 9000] }), 'shop.example.com 3000')
  assert.is(summarize('shop.example.com', { image: 'app', ports: ['53/udp', 3000] }), 'shop.example.com 3000')
  assert.is(
    summarize('a.org', { image: 'app', ports: [3000, 9000] }, { service: { ports: [9000] } }),
    'a.org 9000',
  )
  assert.is(
    summarize([{ host: 'a.org', port: 5000 }, 'b.org'], { image: 'app', ports: [3000] }),
    'a.org 5000, b.org 5000',
  )
  assert.is(summarize({ host: 'a.org', port: 'x' }), 'sites: must be a list, got a map')
  assert.is(
    summarize([{ host: 'a.org', port: 'web' }]),
    'sites[0].port: targets port "web", which no container declares',
  )
  assert.is(summarize('a.org', { command: ['./server'] }), 'a.org 80')
})

test('hostnames are normalized, and those with a scheme or port are rejected', () => {
  assert.is(summarize('Shop.Example.com.'), 'shop.example.com 80')
  assert.is(
    summarize(['bücher.example/neu/', '*.example.com']),
    'xn--bcher-kva.example/neu 80, *.example.com 80',
  )
  assert.is(summarize([{ path: '/any' }]), '/any 80')
  assert.match(
    summarize('https://shop.example.com'),
    /^sites\[0\]: must begin with the host name, without https:\/\//,
  )
  assert.match(
    summarize('shop.example.com:8080'),
    /^sites\[0\]: must be a host name such as shop\.example\.com/,
  )
  assert.match(summarize([{ hots: 'a.org' }]), /hots: is not a known field — did you mean "host"\?/)
})

const USER = 'me:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M='
const specWith = (fields: Fields) => {
  const parsed = parse([{ host: 'a.org', ...fields }])
  if (!parsed.ok) throw new Error(parsed.issues.map(issueText).join('; '))
  assert.equal(parseWorkload(parsed.spec), parsed)
  return parsed.spec
}
const rulesWith = (fields: Fields) => specWith(fields).sites?.[0]?.rules

test('the short forms of rules expand in a fixed order', () => {
  assert.equal(
    rulesWith({
      compress: true,
      basicAuth: `# staff\n${USER}\n`,
      rateLimit: '5/10m',
      allowIps: '::1',
      hsts: true,
    }),
    [
      { type: 'hsts', maxAgeSeconds: 31_536_000 },
      { type: 'ip-filter', allow: ['::1'] },
      { type: 'rate-limit', requests: 5, periodMs: 600_000, burst: 5 },
      { type: 'basic-auth', users: [USER] },
      { type: 'compress' },
    ],
  )
  assert.is(rulesWith({ compress: false, hsts: 'false', denyIps: [], responseHeaders: {} }), undefined)
})

test('a redirect to a host keeps the path, and its site adds no port', () => {
  const location = (redirect: string): string => {
    const [rule] = rulesWith({ redirect }) ?? []
    if (rule?.type !== 'redirect' || rule.pattern === undefined)
      return `literally ${JSON.stringify(rule && 'to' in rule && rule.to)}`
    return 'http://a.org/x?y'.replace(new RegExp(rule.pattern), rule.to.replace(/\$\{(\d)\}/g, '$$$1'))
  }
  assert.equal(['b.org', 'https://b.org:8443', 'b.org/new', 'https://b.org/', '/new'].map(location), [
    'http://b.org/x?y',
    'https://b.org:8443/x?y',
    'http://b.org/new',
    'literally "https://b.org/"',
    'literally "/new"',
  ])
  assert.is(
    summarize([
      { host: 'www.a.org', redirect: 'a.org' },
      { host: 'a.org', port: 3000 },
    ]),
    'www.a.org 3000, a.org 3000',
  )
})

test('an invalid or ineffective rule is rejected, and the error never contains a password', () => {
  for (const [fields, message] of [
    [{ basicAuth: 'me:hunter2' }, 'basicAuth: user 1 must be NAME:HASH'],
    [{ basicAuth: [] }, 'needs users or a secret'],
    [{ basicAuth: null }, 'basicAuth'],
    [{ basicAuth: { secret: 'other/users' } }, 'own namespace'],
    [{ basicAuth: `me:$2y$31$${'a'.repeat(53)}` }, 'bcrypt cost'],
    [{ allowIps: [] }, 'at least one'],
    [{ forwardAuth: 'http://me:hunter2@auth/' }, 'credentials'],
    [{ forwardAuth: 'http://localhost:9091/' }, 'loopback'],
    [{ requestHeaders: { 'X-A': 'a\r\nX-B: hunter2' } }, 'one line'],
    [{ responseHeaders: { 'Content-Length': '1' } }, 'only the proxy'],
    [{ rateLimit: 100 }, 'must be a rate such as 100/s'],
    [{ redirect: { to: 'b.org', stats: 301 } }, 'did you mean "status"'],
    [{ rules: [{ type: 'compress' }, { type: 'basic-auth', users: [USER] }] }, 'write one of the fields'],
    [{ rules: [{ type: 'future' }] }, 'write one of the fields'],
  ] as const) {
    const issues = summarize([{ host: 'a.org', ...fields }])
    assert.match(issues, message)
    assert.not.match(issues, 'hunter2')
  }
})

test('a diff names the changed rule fields, without password hashes', () => {
  const before = specWith({ basicAuth: USER, rateLimit: '5/s' })
  const after = specWith({ basicAuth: `you${USER}`, rateLimit: { rate: '9/s', burst: 5 }, compress: true })
  assert.equal(changesOf(before, after), [
    'sites[0].rateLimit.rate: 5/1s → 9/1s',
    'sites[0].basicAuth.users: changed',
    'sites[0].compress: none → true',
  ])
})

test.run()
