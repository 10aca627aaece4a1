import type { NetworkInterfaceInfo } from 'node:os'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bindAddressFor, ipAddressOf } from '../../../node/transport/own-address.ts'

const entry = (address: string): NetworkInterfaceInfo => ({
  address,
  netmask: '255.255.255.0',
  family: 'IPv4',
  mac: '00:00:00:00:00:00',
  internal: address.startsWith('127.'),
  cidr: null,
})
const INTERFACES = { lo: [entry('127.0.0.1')], eth0: [entry('10.0.0.5')], docker0: [entry('172.17.0.1')] }
const EVERYWHERE = { host: '0.0.0.0', port: 7701 }

test("a hostname that resolves to Debian's 127.0.1.1 is mapped to the machine's network address", async () => {
  const own = await ipAddressOf('ash', '--advertise', async () => ['127.0.1.1'], INTERFACES)
  assert.is(own, '10.0.0.5')
  const local = await ipAddressOf('two', '--listen', async () => ['127.0.0.2'], INTERFACES)
  assert.is(local, '127.0.0.2')
})

test('an unreachable name server is not a usage error, so that a systemd service retries', async () => {
  const codeOf = (code: string) =>
    ipAddressOf('ash', '--advertise', async () => {
      throw Object.assign(new Error(`getaddrinfo ${code} ash`), { code })
    }).catch(thrown => thrown.code)
  assert.is(await codeOf('EAI_AGAIN'), 'E_UNREACHABLE')
  assert.is(await codeOf('ENOTFOUND'), 'E_INVALID')
})

test('behind NAT, pods bind to a local address instead of the advertised address', () => {
  const bound = (address: string, listen = EVERYWHERE) => bindAddressFor(address, listen, INTERFACES)
  assert.is(bound('203.0.113.7'), '10.0.0.5')
  assert.is(bound('203.0.113.7', { host: '172.17.0.1', port: 1 }), '172.17.0.1')
  assert.is(bound('10.0.0.5'), '10.0.0.5')
  assert.is(bound('127.0.0.3'), '127.0.0.3')
  assert.is(bindAddressFor('10.0.0.5', EVERYWHERE, { lo: [entry('127.0.0.1')] }), '10.0.0.5')
})

test.run()
