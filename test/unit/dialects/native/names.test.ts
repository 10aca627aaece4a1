/** `tutti dig`: the DNS records that pods get, with the owner of each address. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../../node/diagnostics/errors.ts'
import { lookupView } from '../../../../node/dialects/native/views/names.ts'
import { NetworkWorld } from '../../../harness/network-world.ts'
import { id } from '../../scheduler/fixtures.ts'

const anybody = { namespace: null }
const http = { name: 'http', port: 80, targetPort: 8080, protocol: 'tcp' } as const
const network = { networks: [{ name: 'default', aliases: ['database'] }] }
const world = new NetworkWorld()
  .found('ash')
  .run('web', ['10.80.1.2'], { service: { ports: [http] } })
  .run('idle', [], { count: 0 })
  .run('shop/api', ['10.80.1.3', '10.80.1.4'], {}, network)

type Options = {
  readonly from?: string
  readonly type?: string
  readonly caller?: { readonly namespace: string | null }
}

const dig = (name: string, { from, type = 'A', caller = anybody }: Options = {}) =>
  lookupView(world.state, id('ash'), { name, from: from ?? null, type }, caller)

const errorOf = (...args: Parameters<typeof dig>): string => {
  try {
    dig(...args)
  } catch (thrown) {
    return `${(thrown as Failure).message}: ${(thrown as Failure).why}`
  }
  return 'it resolves'
}

test('each record names the owner of its address', () => {
  assert.equal(
    dig('database', { from: 'shop/api' }).map(({ value, owner }) => [value, owner]),
    [
      ['10.80.1.3', 'shop/api.1'],
      ['10.80.1.4', 'shop/api.2'],
    ],
  )
  const [web] = dig('web')
  assert.match(web?.value ?? '', /^10\.84\./)
  assert.equal([web?.owner, web?.ttlSeconds], ['web', 30])
  assert.is(dig('_http._tcp.web', { type: 'SRV' })[0]?.value, 'web.default.tutti:80')
})

test('a name that does not resolve fails with the reason', () => {
  assert.match(
    errorOf('api.tutti'),
    /^api.tutti does not resolve: nothing has that name for pods of the namespace default/,
  )
  assert.match(errorOf('idle'), /no pod of idle is ready/)
  assert.match(errorOf('example.org'), /not a cluster name: pods resolve it through the name servers/)
  assert.match(errorOf('web', { from: 'shop/no' }), /there is no workload shop\/no/)
  const old = new NetworkWorld()
  old.facts = {}
  assert.throws(
    () => lookupView(old.found('ash').state, id('ash'), { name: 'web', from: null, type: 'A' }, anybody),
    /has no DNS for pods/,
  )
})

test('a namespaced caller cannot resolve names of other namespaces', () => {
  assert.is(dig('api.shop').length, 2)
  assert.is(dig('api', { caller: { namespace: 'shop' } }).length, 2)
  assert.match(errorOf('web.default.tutti', { caller: { namespace: 'shop' } }), /does not resolve/)
})

test.run()
