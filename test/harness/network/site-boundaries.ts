/** The guarantees of denied routes and hostname ownership, as one suite for the built-in proxy and for HAProxy. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../run-command.ts'
import { certificatesFor, type SiteWorld, site } from './site-world.ts'

const DENIED = { problem: 'it needs a password' }
/** From the example in RFC 6455, because HAProxy validates the handshake. */
const KEY = 'sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n'
const ACCEPT = 'sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n'
const HOST = 'example.com'

/** `isBusy` selects HAProxy. The caller must call `world.end` after each test. */
export const addBoundaryTests = (test: Test, world: SiteWorld, isBusy: boolean): void => {
  const statusOf = async (host: string, path: string, isSecure = false): Promise<number> =>
    (await world.ask({ host, path, isSecure })).status

  test('a denied route rejects every spelling of its host and path, over HTTP and HTTPS', async () => {
    await world.start(certificatesFor(HOST), isBusy)
    const app = await world.app('app')
    const open = { https: 'optional' } as const
    await world.serve(
      [
        site(HOST, 'web', open),
        site(HOST, 'web', { path: '/admin', ...DENIED }),
        site(HOST, 'web', { path: '/admin/public', ...open }),
        site(HOST, 'web', { path: '/key', isExact: true, ...DENIED }),
        site('', 'web', { path: '/metrics', ...DENIED }),
      ],
      { web: [app.port] },
    )
    const paths =
      `/admin /admin/ /admin?x /admin.php //admin /a/../admin /a/%2e%2e/admin /./admin /%61dmin /%2561dmin /ADMIN /;x/admin /%2fadmin
      /a/..;/admin /a%2f..%2fadmin /%5cadmin /admin/public/..%2fusers /key/ //key /metrics`.split(/\s+/)
    for (const isSecure of [false, true]) {
      for (const path of paths) assert.is(await statusOf(HOST, path, isSecure), 403, path)
      for (const path of ['/', '/a/admin', '/admin/public/a', '/keys'])
        assert.is(await statusOf(HOST, path, isSecure), 200, path)
    }
    for (const host of ['EXAMPLE.com', 'example.com.', 'example.com.:80'])
      assert.is(await statusOf(host, '/admin'), 403, host)
  })

  test('a denied route blocks an older route of its own namespace, but not of another namespace', async () => {
    await world.start(certificatesFor(), isBusy)
    const app = await world.app('app')
    await world.serve(
      [
        site('a.org', 'red/web'),
        site('a.org', 'red/other', DENIED),
        site('b.org', 'red/web'),
        site('b.org', 'blue/web', DENIED),
        site('', 'blue/web', { path: '/x', ...DENIED }),
        site('c.org', 'red/web', { problem: 'its rule has Header', yields: true }),
        site('c.org', 'red/web'),
      ],
      { 'red/web': [app.port] },
    )
    const statuses = await Promise.all(['a.org', 'b.org', 'c.org'].map(host => statusOf(host, '/x')))
    assert.equal(statuses, [403, 200, 200])
  })

  test('an upgrade opens no tunnel to a denied route', async () => {
    await world.start(certificatesFor(), isBusy)
    const urls: string[] = []
    const app = await world.app('app', ({ url = '' }, response) => {
      urls.push(url)
      response.end('declined')
    })
    const chat = await world.app('chat')
    chat.server.on('upgrade', (_request, socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n')
      socket.write(`${ACCEPT}\r\n`)
      socket.on('data', data => socket.end(`heard ${data}`))
    })
    await world.serve(
      [site(HOST), site(HOST, 'web', { path: '/admin', ...DENIED }), site(HOST, 'chat', { path: '/chat' })],
      { web: [app.port], chat: [chat.port] },
    )
    const upgradeAndSend = async (path: string, protocol: string, next: string): Promise<string> => {
      const client = connect(world.ports.http, '127.0.0.1').on('error', () => undefined)
      const closed = once(client, 'close').catch(() => undefined)
      let received = ''
      client.on('data', data => {
        received += data
      })
      client.write(
        `GET ${path} HTTP/1.1\r\nhost: ${HOST}\r\nconnection: upgrade\r\nupgrade: ${protocol}\r\n${KEY}\r\n`,
      )
      await until('a response', 10_000, () => received.includes('\r\n\r\n') || null)
      client.write(next)
      await closed
      return received
    }
    const smuggled = `GET /admin HTTP/1.1\r\nhost: ${HOST}\r\nconnection: close\r\n\r\n`
    for (const protocol of ['websocket', 'h2c'])
      assert.match(await upgradeAndSend('/', protocol, smuggled), 'declined')
    assert.match(await upgradeAndSend('/admin', 'websocket', smuggled), ' 403 ')
    assert.equal(urls, ['/', '/'])
    assert.match(await upgradeAndSend('/chat', 'websocket', 'hello'), 'heard hello')
  })

  test("a catch-all neither serves nor redirects another namespace's hostname", async () => {
    const any = certificatesFor('any.org')
    await world.start({ ...any, textFor: host => any.textFor(host || 'any.org') }, isBusy)
    const [red, blue] = [await world.app('red'), await world.app('blue')]
    await world.serve(
      [
        site('', 'blue/web'),
        site('red.org', 'red/web', { path: '/app' }),
        site('red.org', 'blue/web', { path: '/app/x', problem: 'foreign', yields: true, isForeign: true }),
        site('*.red.org', 'red/missing'),
      ],
      { 'red/web': [red.port], 'blue/web': [blue.port] },
    )
    assert.is((await world.heard({ host: 'red.org', path: '/app/x' })).name, 'red')
    for (const host of ['red.org', 'www.red.org']) assert.is(await statusOf(host, '/login'), 404, host)
  })

  test('a path prefix with a percent sign is matched and stripped', async () => {
    await world.start(certificatesFor(), isBusy)
    const app = await world.app('app')
    await world.serve([site(HOST, 'web', { path: '/my%20docs', stripsPath: true })], { web: [app.port] })
    const { url, headers } = await world.heard({ host: HOST, path: '/my%20docs/a' })
    assert.equal([url, headers['x-forwarded-prefix']], ['/a', '/my%20docs'])
  })
}
