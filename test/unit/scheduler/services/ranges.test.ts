/** CIDR arithmetic. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  doOverlap,
  freeServiceAddress,
  gatewayOf,
  isInRange,
  isLoopback,
  NETWORK_DEFAULT,
  nodeNumberMax,
  otherDnsOf,
  parseRange,
  subnetOf,
  validateCidrs,
} from '../../../../scheduler/rules/network/ranges.ts'

test('each node has a subnet of the pod CIDR, whose first address is the gateway', () => {
  assert.is(nodeNumberMax(NETWORK_DEFAULT), 1_023)
  assert.is(subnetOf(NETWORK_DEFAULT, 1), '10.80.1.0/24')
  assert.is(subnetOf(NETWORK_DEFAULT, 1_023), '10.83.255.0/24')
  assert.is(gatewayOf(NETWORK_DEFAULT, 300), '10.81.44.1')
  assert.is(otherDnsOf(NETWORK_DEFAULT), '10.84.0.53')
})

test('only 127.0.0.0/8, ::1 and localhost count as loopback', () => {
  const own = ['127.0.0.1', '127.255.255.254', '::1', '::ffff:127.0.0.1', '::ffff:7f00:1', 'localhost']
  for (const host of [...own, '[::1]', '[::ffff:127.0.0.1]', 'LOCALHOST']) assert.ok(isLoopback(host), host)
  const addresses = [
    '10.0.0.1',
    '128.0.0.1',
    '0.0.0.0',
    '::',
    '::2',
    'fe80::1',
    '::ffff:10.0.0.1',
    '::ffff:a00:1',
    '7f00::1',
    '127.0.0.256',
  ]
  const names = [
    '',
    'ash',
    '127',
    '127.example.com',
    '127.0.0.1.example.com',
    'localhost.example.com',
    '1.example.com',
  ]
  for (const host of [...addresses, '[10.0.0.1]', '[fd00::1]', '127.0.0.1:80', ...names])
    assert.not.ok(isLoopback(host), host)
})

test('a CIDR is an address and a prefix length, with no host bits set', () => {
  assert.equal(parseRange('10.84.0.0/16'), { first: 0x0a540000, size: 65_536 })
  for (const text of ['10.84.0.1/16', '10.84.0.0', '10.84.0/16', '10.84.0.0/33', '10.284.0.0/16', 'x/8', ''])
    assert.is(parseRange(text), null, text)
})

test('ranges overlap when they share an address', () => {
  const range = (text: string) => parseRange(text)!
  assert.ok(doOverlap(range('10.80.0.0/14'), range('10.83.255.0/24')))
  assert.ok(doOverlap(range('10.0.0.0/8'), range('10.80.0.0/14')))
  assert.not(doOverlap(range('10.80.0.0/14'), range('10.84.0.0/16')))
  assert.ok(isInRange('10.83.255.255', '10.80.0.0/14'))
  assert.not(isInRange('10.84.0.0', '10.80.0.0/14'))
})

test('the pod and service CIDRs must be disjoint and large enough', () => {
  const validate = (facts: object) => validateCidrs({ ...NETWORK_DEFAULT, ...facts })
  assert.is(validate({}), null)
  assert.is(validate({ pods: '10.80.0.0' }), '"10.80.0.0" is no range such as 10.80.0.0/14')
  assert.is(validate({ services: '10.80.0.0/16' }), '10.80.0.0/14 and 10.80.0.0/16 overlap')
  assert.match(validate({ pods: '10.1.0.0/24' })!, 'each node has a /24 of it')
  assert.match(validate({ services: '10.1.0.0/24' })!, 'its first 256 addresses are for the cluster itself')
})

test('a service gets the first free address from its offset, wrapping around', () => {
  const network = { ...NETWORK_DEFAULT, services: '10.84.0.0/23' }
  assert.is(freeServiceAddress(network, 0, new Set()), '10.84.1.0')
  assert.is(freeServiceAddress(network, 254, new Set(['10.84.1.254'])), '10.84.1.0')
  const all = new Set(Array.from({ length: 256 }, (_, last) => `10.84.1.${last}`))
  assert.is(freeServiceAddress(network, 7, all), null)
})

test.run()
