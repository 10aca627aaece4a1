/** Checks the certificates that the cluster CA issues with OpenSSL. */
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { issue } from '../../node/ca/cluster-ca.ts'
import { generateCluster } from '../../node/membership/generate-cluster.ts'
import { OPENSSL } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { must } from '../harness/run-command.ts'

const HOSTS = [
  'ash',
  'tutti.example.org',
  '10.0.0.11',
  '127.0.0.1',
  '::1',
  'fe80::a:1',
  '2001:db8:1:2:3:4:5:6',
]

const openssl = need(OPENSSL)
const { cert } = issue(generateCluster(Date.now()), { name: 'ash', hosts: HOSTS, nowMs: Date.now() })
const [leaf = '', ca = ''] = cert.split(/(?<=-----END CERTIFICATE-----\n)/)

test('OpenSSL accepts the chain in strict mode', () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-ca-'))
  const caFile = join(directory, 'ca.pem')
  writeFileSync(caFile, ca)
  const verdict = must(openssl, ['verify', '-x509_strict', '-purpose', 'sslserver', '-CAfile', caFile], leaf)
  rmSync(directory, { recursive: true })
  assert.is(verdict, 'stdin: OK\n')
})

test('no extension has an OID that Go clients such as docker and kubectl reject', () => {
  for (const pem of [leaf, ca]) {
    const parts = must(openssl, ['asn1parse', '-inform', 'DER'], new X509Certificate(pem).raw)
    assert.match(parts, /OBJECT +:X509v3 Basic Constraints/)
    assert.not.match(parts, /OBJECT +:2\.25\./, 'an OID under 2.25 (UUIDs) has an arc of more than 31 bits')
  }
})

test.run()
