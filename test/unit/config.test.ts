import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { resolveConfig, type StartOptions } from '../../node/config.ts'
import { failureFrom } from '../contract/runtime-suite.ts'

const NAMES: Readonly<Record<string, readonly string[]>> = {
  'ash.example': ['fd00::11', '10.0.0.11'],
  'six.example': ['fd00::11'],
}

const config = (overrides: Partial<StartOptions>) =>
  resolveConfig(
    {
      join: [],
      token: null,
      name: 'ash',
      dataDirectory: '/tmp/ash',
      listen: null,
      api: 'off',
      labels: {},
      runtime: 'process',
      dockerSocket: null,
      logLevel: 'info',
      logFile: null,
      advertise: [],
      network: 'auto',
      podRange: null,
      serviceRange: null,
      encryptsPods: false,
      sitePorts: null,
      siteProxy: 'own',
      ...overrides,
    },
    async name => NAMES[name] ?? [],
  )

test('a cluster is single-machine if its node is reachable only at a loopback address', async () => {
  const isOneMachine = async (listen: string, ...advertise: readonly string[]): Promise<boolean> =>
    (await config({ listen, advertise })).isOneMachine
  assert.ok(await isOneMachine('127.0.0.1:7701'))
  assert.ok(await isOneMachine('127.0.77.3:7701'))
  assert.ok(await isOneMachine('localhost:7701'))
  assert.ok(await isOneMachine('[::1]:7701'))
  assert.not(await isOneMachine('10.0.0.11:7701'))
  assert.not(await isOneMachine('127.0.0.1:7701', '10.0.0.11'), 'other nodes connect through a tunnel')
})

test('a node advertises up to four given addresses in order, and defaults to its listen address', async () => {
  const advertised = await config({
    listen: '10.0.0.11:7701',
    advertise: ['203.0.113.7', '10.0.0.11', '203.0.113.7'],
  })
  assert.equal([advertised.address, advertised.addresses], ['203.0.113.7', ['203.0.113.7', '10.0.0.11']])
  assert.equal((await config({ listen: '10.0.0.11:7701' })).addresses, ['10.0.0.11'])
  const many = Array.from({ length: 5 }, (_, n) => `10.0.0.${n}`)
  assert.is((await failureFrom(config({ advertise: many }))).code, 'E_INVALID')
})

test('a hostname in --listen or --advertise resolves to one IP address for pods, preferably IPv4', async () => {
  const listening = await config({ listen: 'ash.example:7701' })
  assert.equal(listening.listen, { host: '10.0.0.11', port: 7701 })
  assert.equal([listening.address, listening.addresses], ['10.0.0.11', ['ash.example']])
  assert.is((await config({ advertise: ['ash.example', '10.0.0.12'] })).address, '10.0.0.11')
  assert.is((await config({ advertise: ['six.example'] })).address, 'fd00::11')
})

test('an unresolvable hostname is rejected, and the error names the flag', async () => {
  for (const overrides of [{ listen: 'nowhere.example:7701' }, { advertise: ['nowhere.example'] }]) {
    const failure = await failureFrom(config(overrides))
    assert.is(failure.code, 'E_INVALID')
    assert.match(failure.message, Object.keys(overrides)[0] as string)
  }
})

test('trusted proxies are IP addresses or CIDR ranges', async () => {
  const { trustedProxies } = await config({ trustedProxies: ['10.0.0.5, 10.1.0.0/16', '2001:db8::/32'] })
  assert.equal(trustedProxies, ['10.0.0.5', '10.1.0.0/16', '2001:db8::/32'])
  for (const text of ['proxy.example', '10.0.0.0/33', '10.0.0.5,', 'fe80::1%eth0', '10.0.0.1 }'])
    assert.is((await failureFrom(config({ trustedProxies: [text] }))).code, 'E_INVALID', text)
})

test.run()
