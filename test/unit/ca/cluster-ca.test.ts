/** Certificates issued by the cluster CA: X.509 validity, and how a client verifies the CA against a token's pin. */
import { createHash, X509Certificate } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { CERTIFICATE_LIFE_MS, issue } from '../../../node/ca/cluster-ca.ts'
import { isEndorsed } from '../../../node/ca/endorsement.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { pinOf } from '../../../node/membership/token.ts'

const NOW_MS = Date.now()
const HOSTS = [
  'ash',
  'tutti.example.org',
  '10.0.0.11',
  '127.0.0.1',
  '::1',
  'fe80::a:1',
  '2001:db8:1:2:3:4:5:6',
]
const cluster = generateCluster(NOW_MS)

const chainOf = (pem: string): readonly [X509Certificate, X509Certificate] => {
  const [own = '', ca = ''] = pem.split(/(?<=-----END CERTIFICATE-----\n)/)
  return [new X509Certificate(own), new X509Certificate(ca)]
}

const issued = (of = cluster, facts = {}) =>
  chainOf(issue(of, { name: 'ash', hosts: HOSTS, nowMs: NOW_MS, ...facts }).cert)

test('a server certificate lists its hosts, is short-lived, and is signed by the CA', () => {
  const [own, ca] = issued()
  assert.ok(own.checkIssued(ca) && own.verify(ca.publicKey))
  assert.not.ok(own.ca)
  for (const host of HOSTS.slice(0, 2)) assert.ok(own.checkHost(host), host)
  for (const address of HOSTS.slice(2)) assert.ok(own.checkIP(address), address)
  assert.not.ok(own.checkHost('evil.example'))
  assert.not.ok(own.checkIP('10.0.0.12'))
  assert.is(own.validFromDate.getTime(), Math.floor(NOW_MS / 1_000) * 1_000 - 3_600_000)
  assert.is(own.validToDate.getTime(), Math.floor((NOW_MS + CERTIFICATE_LIFE_MS) / 1_000) * 1_000)
})

test('every member derives the same CA certificate at any time', () => {
  const [first] = [issued()[1]]
  const [own, second] = issued(structuredClone(cluster), { name: 'birch', nowMs: NOW_MS + 1e9 })
  assert.ok(own.checkIssued(first) && own.verify(first.publicKey))
  assert.is(second.subject, first.subject)
  assert.is(second.serialNumber, first.serialNumber)
  assert.is(second.validTo, first.validTo)
})

test('the signed part of the CA certificate is byte-identical to that of released versions', () => {
  const [, { raw }] = issued({
    ...cluster,
    id: 'e9e55211-614c-4698-bc2a-6d7738d91ebd',
    publicKey: 'vzUm5neHscaoO6ve2OJsB7+L99nb+Dump06ERmsBKG8=',
    privateKey: 'MC4CAQAwBQYDK2VwBCIEILEAbdrzHfaVidXjC9vQV9H/k9a2/mnuVJpGYfYrb+3k',
    createdAtMs: 1798300379816,
  })
  // The TBSCertificate follows the outer header. Both headers have four bytes.
  const signed = raw.subarray(4, 8 + raw.readUInt16BE(6))
  assert.is(
    createHash('sha256').update(signed).digest('base64'),
    'dVNusHlDnwLoTWDHFKUfmfuzm8Idkxe0BPmTYXTZOBo=',
  )
})

test('IPv6 addresses with a zone id or an embedded IPv4 address are encoded', () => {
  const [own] = issued(cluster, { hosts: ['fe80::a:1%eth0', '::ffff:1.2.3.4'] })
  assert.ok(own.checkIP('fe80::a:1') && own.checkIP('::ffff:102:304'), own.subjectAltName)
})

test('dates after 2049 are encoded correctly', () => {
  const old = { ...cluster, createdAtMs: Date.UTC(2049, 5, 1) }
  assert.is(issued(old)[1].validToDate.getUTCFullYear(), 2074)
})

test('only the CA certificate of the cluster matches the pin in its tokens', () => {
  const pin = pinOf(cluster.publicKey)
  const [own, ca] = issued()
  assert.ok(isEndorsed(ca, pin))
  assert.not.ok(isEndorsed(own, pin), 'a server certificate is not the CA certificate')
  assert.not.ok(isEndorsed(ca, pinOf(generateCluster(0).publicKey)))
  assert.not.ok(isEndorsed(issued(generateCluster(NOW_MS))[1], pin))
})

test('an endorsement requires the cluster key and cannot be copied to another CA certificate', () => {
  const pin = pinOf(cluster.publicKey)
  const forger = generateCluster(NOW_MS)
  // The forged CA claims the cluster's public key, but signs with a different private key.
  const claimed = issued({ ...forger, publicKey: cluster.publicKey })[1]
  assert.not.ok(isEndorsed(claimed, pin))
  const [mark, length] = [Buffer.from(cluster.publicKey, 'base64'), 96]
  const genuine = issued()[1].raw
  const stolen = genuine.subarray(genuine.indexOf(mark), genuine.indexOf(mark) + length)
  const forged = Buffer.from(claimed.raw)
  stolen.copy(forged, forged.indexOf(mark))
  assert.not.ok(isEndorsed(new X509Certificate(forged), pin))
})

test.run()
