/**
 * Differential test: the same labels configure Tutti's proxy and a real Traefik, which reads them from a mock Docker
 * engine.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { createServer, type IncomingMessage, request } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Labels, reviewSiteLabels, sitesInLabels } from '../../scheduler/index.ts'
import { freePort } from '../contract/runtime-ports.ts'
import { SiteWorld, site } from '../harness/network/site-world.ts'
import { TRAEFIK } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { until } from '../harness/run-command.ts'

const program = need(TRAEFIK)

type TestRequest = {
  readonly path?: string
  readonly method?: string
  readonly headers?: Labels
  readonly body?: string
}

type Case = {
  /**
   * Labels without their prefix `traefik.http.middlewares.`. The router uses the first middleware, unless `routers` is
   * set.
   */
  readonly middlewares: Labels
  /**
   * Labels without their prefix `traefik.http.routers.`. HOST is a placeholder for the matcher of the case's hostname.
   */
  readonly routers?: Labels
  /** Each request with the status that both proxies must return. */
  readonly requests: readonly (readonly [number, TestRequest])[]
}

/** Each user has the password `test`. */
const USERS = [
  'sha:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M=',
  'md5:$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/',
  'bcrypt:$2y$04$RmI120iSqkrRPX/rJuSSzuT2dd8CH/a3cwFCIBBinBNt1YIGJ8udi',
].join()
const login = (credentials: string): TestRequest => ({
  headers: { authorization: `Basic ${btoa(credentials)}`, 'x-user': 'forged' },
})
const at = (status: number, ...paths: readonly string[]): Case['requests'] =>
  paths.map(path => [status, { path }])
const origin = (value: string, more: Labels = {}): Labels => ({ origin: value, ...more })

const CASES: Readonly<Record<string, Case>> = {
  basicauth: {
    middlewares: {
      'm.basicauth.users': USERS,
      'm.basicauth.headerField': 'X-User',
      'm.basicauth.removeHeader': 'true',
    },
    requests: [
      [401, {}],
      [401, login('sha:wrong')],
      [200, login('sha:test')],
      [200, login('md5:test')],
      [200, login('bcrypt:test')],
    ],
  },
  forwardauth: {
    middlewares: { 'm.forwardauth.address': 'AUTH/check', 'm.forwardauth.authResponseHeaders': 'X-User' },
    requests: [
      [302, { path: '/a?b' }],
      [200, { headers: { cookie: 'in', 'x-user': 'forged' } }],
    ],
  },
  ipallowlist: {
    middlewares: { 'm.ipallowlist.sourcerange': '192.0.2.0/24, 127.0.0.1' },
    requests: at(200, '/'),
  },
  ipwhitelist: {
    middlewares: { 'm.ipwhitelist.sourcerange': '192.0.2.0/24' },
    requests: [[403, { headers: { 'x-forwarded-for': '192.0.2.1' } }]],
  },
  redirectregex: {
    middlewares: {
      'm.redirectregex.regex': '^http://([^/]+)/old(.*)',
      'm.redirectregex.replacement': 'https://www.$1/new$2',
      'm.redirectregex.permanent': 'true',
    },
    requests: [...at(301, '/old/a?b=c'), [308, { path: '/old', method: 'POST' }], ...at(200, '/other')],
  },
  headers: {
    middlewares: {
      'm.headers.customRequestHeaders.X-User': '',
      'm.headers.customRequestHeaders.X-Mode': 'staging',
      'm.headers.customResponseHeaders.X-Powered-By': '',
      'm.headers.customResponseHeaders.X-Robots-Tag': 'none',
      'm.headers.frameDeny': 'true',
      'm.headers.contentTypeNosniff': 'true',
      'm.headers.browserXssFilter': 'true',
      'm.headers.referrerPolicy': 'no-referrer',
      'm.headers.contentSecurityPolicy': "default-src 'self'",
      'm.headers.stsSeconds': '60',
      'm.headers.stsIncludeSubdomains': 'true',
      'm.headers.stsPreload': 'true',
      'm.headers.forceSTSHeader': 'true',
    },
    requests: [[200, { headers: { 'x-user': 'forged' } }]],
  },
  'hsts-without-tls': { middlewares: { 'm.headers.stsSeconds': '60' }, requests: at(200, '/') },
  cors: {
    middlewares: {
      'm.headers.accessControlAllowOriginList': 'https://a.org,https://b.org',
      'm.headers.accessControlAllowMethods': 'GET,PUT',
      'm.headers.accessControlAllowCredentials': 'true',
      'm.headers.accessControlMaxAge': '100',
    },
    requests: [
      [200, { headers: origin('https://b.org') }],
      [200, { headers: origin('https://c.org') }],
      [
        200,
        { method: 'OPTIONS', headers: origin('https://a.org', { 'access-control-request-method': 'PUT' }) },
      ],
    ],
  },
  compress: {
    middlewares: { 'm.compress': 'true' },
    requests: [
      [200, { headers: { 'accept-encoding': 'gzip' } }],
      [200, {}],
    ],
  },
  ratelimit: {
    middlewares: { 'm.ratelimit.average': '1', 'm.ratelimit.period': '1h', 'm.ratelimit.burst': '2' },
    requests: [...at(200, '/', '/'), ...at(429, '/')],
  },
  buffering: {
    middlewares: { 'm.buffering.maxRequestBodyBytes': '4' },
    requests: [
      [200, { method: 'POST', body: '1234' }],
      [413, { method: 'POST', body: '12345' }],
    ],
  },
  replacepath: { middlewares: { 'm.replacepath.path': '/fixed' }, requests: at(200, '/', '/a/b?c') },
  replacepathregex: {
    middlewares: {
      'm.replacepathregex.regex': '^/v(\\d)/(.*)',
      'm.replacepathregex.replacement': '/api/$2/$1',
    },
    requests: at(200, '/v1/users?a', '/other'),
  },
  stripprefix: {
    middlewares: { 'm.stripprefix.prefixes': '/a,/b.c' },
    requests: at(200, '/a', '/a/x?y', '/b.c/x', '/bxc', '/x/a'),
  },
  stripprefixregex: {
    middlewares: { 'm.stripprefixregex.regex': '/u/[0-9]+' },
    requests: at(200, '/u/12/x', '/x/u/12'),
  },
  chain: {
    middlewares: {
      'm.chain.middlewares': 'cut,add',
      'cut.stripprefix.prefixes': '/app',
      'add.addprefix.prefix': '/v2',
    },
    requests: at(200, '/app/x', '/app/', '/x'),
  },
  pathprefix: {
    middlewares: { 'm.stripprefix.prefixes': '/products' },
    routers: {
      'a.rule': 'HOST && PathPrefix(`/products`)',
      'a.middlewares': 'm',
      'b.rule': 'HOST && PathPrefix(`/api/`)',
    },
    requests: [...at(200, '/products/1', '/products-for-sale', '/api/x'), ...at(404, '/product', '/api')],
  },
  pathregexp: {
    middlewares: { 'm.basicauth.users': USERS },
    routers: {
      'php.rule': 'HOST && PathRegexp(`\\.(php|cgi)$`)',
      'php.middlewares': 'm',
      'app.rule': 'HOST && PathPrefix(`/app`)',
      'id.rule': 'HOST && PathRegexp(`^/id/[0-9]+$`)',
    },
    requests: [
      ...at(401, '/a.php', '/app/a.php', '/app/a.%70hp'),
      ...at(200, '/app/a', '/id/1'),
      ...at(404, '/id/x'),
      [200, { path: '/app/a.php', headers: { authorization: `Basic ${btoa('sha:test')}` } }],
    ],
  },
  'admin-beside-open': {
    middlewares: { 'm.basicauth.users': USERS },
    routers: { 'open.rule': 'HOST', 'admin.rule': 'HOST && PathPrefix(`/admin`)', 'admin.middlewares': 'm' },
    requests: [...at(200, '/'), ...at(401, '/admin', '/administrator', '/%61dmin', '/x/../admin')],
  },
}

/** `auth` is the origin of the forward-auth service. */
const labelsFor = (port: number, auth: string): Labels => {
  const labels = Object.entries(CASES).flatMap(
    ([name, { middlewares, routers = { 'r.rule': 'HOST', 'r.middlewares': 'm' } }]) =>
      Object.entries({ middlewares, routers }).flatMap(([kind, options]) =>
        Object.entries(options).map(([option, value]) => [
          `traefik.http.${kind}.${name}-${option}`,
          option.endsWith('.middlewares')
            ? value.replace(/\w+/g, `${name}-$&`)
            : value.replace('HOST', `Host(\`${name}.test\`)`).replace('AUTH', auth),
        ]),
      ),
  )
  return { ...Object.fromEntries(labels), 'traefik.http.services.web.loadbalancer.server.port': String(port) }
}

const POD_HEADERS = /^(?:authorization|x-user|x-mode|x-forwarded-prefix)$/
const CLIENT_HEADERS =
  /^(?:location|www-authenticate|content-encoding|strict-.*|access-control-.*|.*-policy|x-(?:frame|xss|robots|powered).*)$/

const pick = (headers: IncomingMessage['headers'], names: RegExp) =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => names.test(name)))

/** Sends a request, and returns what the client and the pod saw. */
const send = async (
  port: number,
  host: string,
  { path = '/', method = 'GET', headers, body }: TestRequest,
) => {
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    request({ host: '127.0.0.1', port, path, method, headers: { host, ...headers }, agent: false }, resolve)
      .on('error', reject)
      .end(body),
  )
  const bytes = await buffer(response)
  const text = String(response.headers['content-encoding'] === 'gzip' ? gunzipSync(bytes) : bytes)
  const isFromPod = response.headers['x-pod'] !== undefined
  return {
    status: response.statusCode,
    // Tutti adds a charset parameter, which makes browsers use UTF-8 (RFC 7617, 2.1).
    client: JSON.parse(
      JSON.stringify(pick(response.headers, CLIENT_HEADERS)).replace(', charset=\\"UTF-8\\"', ''),
    ),
    // Compared only for responses from the pod, because the proxies' own error pages differ in `nosniff`.
    pod: isFromPod ? { ...JSON.parse(text), sniffing: response.headers['x-content-type-options'] } : null,
  }
}

const world = new SiteWorld()
const engine = createServer()
let traefik: ChildProcess | undefined
let traefikPort: number

const startEngine = async (labels: Labels): Promise<number> => {
  const NetworkSettings = { Networks: { bridge: { IPAddress: '127.0.0.1' } } }
  const container = {
    Id: 'web',
    Name: '/web',
    State: { Running: true, Status: 'running' },
    HostConfig: {},
    Config: { Labels: labels },
    NetworkSettings,
  }
  engine.on('request', ({ url = '' }, response) => {
    const body = url.includes('/containers/json')
      ? [{ Id: 'web' }]
      : url.includes('/containers/web')
        ? container
        : {}
    response
      .writeHead(200, { 'content-type': 'application/json', 'api-version': '1.44' })
      .end(JSON.stringify(body))
  })
  const port = await freePort()
  await new Promise<void>(resolve => engine.listen(port, '127.0.0.1', resolve))
  return port
}

test.before(async () => {
  await world.start()
  const web = await world.app('web', async (sent, response) => {
    const seen = {
      url: sent.url,
      headers: pick(sent.headers, POD_HEADERS),
      body: String(await buffer(sent)),
    }
    response.writeHead(200, { 'content-type': 'application/json', 'x-pod': 'web', 'x-powered-by': 'PHP' })
    // Both proxies compress only bodies above a kilobyte.
    response.end(JSON.stringify(seen).padEnd(2_000))
  })
  const auth = await world.app('auth', ({ headers }, response) => {
    const sent = ['method', 'proto', 'host', 'uri'].map(name => headers[`x-forwarded-${name}`]).join()
    if (headers.cookie === 'in') response.writeHead(200, { 'x-user': 'ann', 'x-mode': 'unlisted' }).end()
    else response.writeHead(302, { location: `https://login.test/?${sent}` }).end()
  })
  const labels = labelsFor(web.port, 'http://auth')
  assert.equal(reviewSiteLabels({ pod: { labels } }), { warnings: [], rejections: [] })
  const sites = sitesInLabels(labels, 80).map(({ host, port: _port, certificate: _certificate, ...rest }) =>
    site(host, 'web', rest),
  )
  await world.serve(sites, { web: [web.port], auth: [auth.port] })

  const enginePort = await startEngine(labelsFor(web.port, `http://127.0.0.1:${auth.port}`))
  traefikPort = await freePort()
  const flags = [
    '--global.checkNewVersion=false',
    `--providers.docker.endpoint=tcp://127.0.0.1:${enginePort}`,
    '--providers.docker.watch=false',
    `--entrypoints.web.address=127.0.0.1:${traefikPort}`,
  ]
  traefik = spawn(program, flags, { stdio: 'inherit' })
  await until('Traefik to read the labels', 60_000, () =>
    send(traefikPort, 'ipallowlist.test', {}).then(
      ({ status }) => status === 200 || null,
      () => null,
    ),
  )
})
test.after(async () => {
  traefik?.kill('SIGKILL')
  engine.closeAllConnections()
  engine.close()
  await world.end()
})

for (const [name, { requests }] of Object.entries(CASES))
  test(`${name}: the client and the pod see the same as with Traefik`, async () => {
    for (const [status, sent] of requests) {
      const expected = await send(traefikPort, `${name}.test`, sent)
      assert.is(expected.status, status, `Traefik's status for ${JSON.stringify(sent)}`)
      assert.equal(
        { asked: sent, ...(await send(world.ports.http, `${name}.test`, sent)) },
        { asked: sent, ...expected },
      )
    }
  })

test.run()
