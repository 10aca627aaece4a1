/**
 * The ACME client against a mock server that rejects orders, hangs or suggests a renewal. test/clients/acme.test.ts
 * uses a real server.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { AsnConvert, OctetString } from '@peculiar/asn1-schema'
import { AuthorityKeyIdentifier, Extension, KeyIdentifier } from '@peculiar/asn1-x509'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { generateKey } from '../../../node/acme/account-key.ts'
import { createAcmeClient } from '../../../node/acme/client.ts'
import { OrderError } from '../../../node/acme/order-error.ts'
import { buildCertificateId, createRenewalInfoClient } from '../../../node/acme/renewal-info.ts'
import { certificate, spkiOf } from '../../../node/ca/certificate.ts'
import { until } from '../../harness/run-command.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const cleanups: (() => void)[] = []
test.after.each(() => {
  for (const end of cleanups.splice(0)) end()
})

/** Starts a mock ACME server. `respond` handles new orders and requests for renewal information. */
const start = async (respond: (response: ServerResponse, payload: string) => void) => {
  const paths: string[] = []
  const listener = createServer(async (request, response) => {
    const { payload = '' } = JSON.parse((await text(request)) || '{}')
    response.setHeader('replay-nonce', 'n')
    if (request.url === '/') {
      const urls = { newNonce: `${base}/a`, newAccount: `${base}/a`, newOrder: `${base}/order` }
      return void response.end(JSON.stringify({ ...urls, renewalInfo: `${base}/info` }))
    }
    if (request.url === '/a') return void response.writeHead(200, { location: `${base}/a` }).end('{}')
    paths.push(request.url ?? '')
    respond(response, Buffer.from(payload, 'base64url').toString())
  })
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  cleanups.push(() => listener.close().closeAllConnections())
  const base = `http://127.0.0.1:${(listener.address() as AddressInfo).port}`
  const clock = virtualClock()
  const server = { directory: `${base}/`, email: null, ca: null, externalAccount: null }
  const { signal } = new AbortController()
  const solver = { type: 'http-01', solve: async () => undefined } as const
  const failOrder = async (replaces: string | null = null): Promise<OrderError> => {
    const request = { host: 'shop.example.org', server, accountKey: generateKey(), solver, replaces, signal }
    const thrown = await createAcmeClient(clock)(request).catch((error: unknown) => error)
    assert.instance(thrown, OrderError)
    return thrown as OrderError
  }
  return {
    asked: paths,
    clock,
    failOrder,
    fetchInfo: () => createRenewalInfoClient(clock)(server, 'a.b', signal),
  }
}

const reject = (response: ServerResponse, status: number, type: string, headers = {}): void =>
  void response
    .writeHead(status, headers)
    .end(
      JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail: 'too many\n\u001b certificates' }),
    )

test('a rate-limited order fails at once, with the reason and the Retry-After time', async () => {
  const cases = [
    [429, '122400', 122_400_000],
    [503, new Date(7_200_000).toUTCString(), 7_200_000],
    [429, '9'.repeat(400), 8 * 86_400_000],
    [429, 'soon', undefined],
  ] as const
  for (const [status, header, retryAtMs] of cases) {
    const { asked: paths, failOrder } = await start(response =>
      reject(response, status, 'rateLimited', { 'retry-after': header }),
    )
    const { message, facts } = await failOrder()
    assert.is(
      message,
      `the ACME server refused the request with status ${status}: rateLimited: too many certificates`,
    )
    assert.equal([facts.retryAtMs, paths.length], [retryAtMs, 1])
  }
})

test('a request times out after 30 s, whether the server sends nothing or never finishes the body', async () => {
  for (const respond of [() => undefined, (response: ServerResponse) => void response.write('{')]) {
    const { asked: paths, clock, failOrder } = await start(respond)
    const failing = failOrder()
    await until('the order request to arrive', 20_000, () => paths[0] ?? null, undefined, 5)
    clock.advance(30_000)
    const { message, facts } = await failing
    assert.equal([message, facts.isTransient], ['the ACME server did not respond within 30 s', true])
  }
})

test('an order whose `replaces` field is rejected is retried without the field', async () => {
  const payloads: string[] = []
  const { failOrder } = await start((response, payload) => {
    payloads.push(payload)
    reject(response, 409, 'alreadyReplaced')
  })
  await failOrder('a.b')
  assert.equal(
    payloads.map(payload => JSON.parse(payload).replaces),
    ['a.b', undefined],
  )
})

test('renewal information yields a window and a polling interval, and an empty window is an error', async () => {
  const suggestedWindow = { start: '1970-01-02T00:00:00Z', end: '1970-01-03T00:00:00Z' }
  const { asked: paths, fetchInfo } = await start(response =>
    response.writeHead(200, { 'retry-after': '21600' }).end(JSON.stringify({ suggestedWindow })),
  )
  assert.equal(await fetchInfo(), { startMs: 86_400_000, endMs: 172_800_000, retryAfterMs: 21_600_000 })
  assert.equal(paths, ['/info/a.b'])
  suggestedWindow.end = suggestedWindow.start
  assert.instance(await fetchInfo().catch(thrown => thrown), OrderError)
})

test('the certificate identifier matches the example in RFC 9773 §4.1', () => {
  const key = createPrivateKey(generateKey())
  const keyId = Buffer.from('69885B6B87464041E1B37B847BA0AE2CDE01C8D4', 'hex')
  const value = AsnConvert.serialize(new AuthorityKeyIdentifier({ keyIdentifier: new KeyIdentifier(keyId) }))
  const der = certificate({
    serial: Buffer.from('0087654321', 'hex'),
    issuer: 'ca',
    subject: 'example.com',
    fromMs: 0,
    untilMs: 1_000,
    publicKey: spkiOf(key),
    extensions: [new Extension({ extnID: '2.5.29.35', extnValue: new OctetString(value) })],
    signedBy: key,
  })
  assert.is(buildCertificateId(new X509Certificate(der)), 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE')
})

test.run()
