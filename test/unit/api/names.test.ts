/** `tutti dig`: what DNS answers pods, with what is behind each address. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../node/diagnostics/errors.ts'
import { lookupView } from '../../../node/dialects/native/views/names.ts'
import { NetworkWorld } from '../../harness/network-world.ts'
import { id } from '../scheduler/fixtures.ts'

const anybody = { namespace: null }
const http = { name: 'http', port: 80, targetPort: 8080, protocol: 'tcp' } as const
const network = { networks: [{ name: 'default', aliases: ['database'] }] }
const world = new NetworkWorld()
  .found('ash')
  .run('web', ['10.80.1.2'], { service: { ports: [http] } })
  .run('idle', [], { count: 0 })
  .run('shop/api', ['10.80.1.3', '10.80.1.4'], {}, network)

type Over = {
  readonly from?: string
  readonly type?: string
  readonly caller?: { readonly namespace: string | null }
}

const dig = (name: string, { from, type = 'A', caller = anybody }: Over = {}) =>
  lookupView(world.state, id('ash'), { name, from: from ?? null, type }, caller)

const whyNot = (...asked: Parameters<typeof dig>): string => {
  try {
    dig(...asked)
  } catch (thrown) {
    return `${(thrown as Failure).message}: ${(thrown as Failure).why}`
  }
  return 'it leads somewhere'
}

test('each record says whose address it is', () => {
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

test('a name that does not resolve says why', () => {
  assert.match(
    whyNot('api.tutti'),
    /^api.tutti does not resolve: nothing has that name for pods of the namespace default/,
  )
  assert.match(whyNot('idle'), /no pod of idle is ready/)
  assert.match(whyNot('example.org'), /not a cluster name: pods resolve it through the name servers/)
  assert.match(whyNot('web', { from: 'shop/no' }), /there is no workload shop\/no/)
  const old = new NetworkWorld()
  old.facts = {}
  assert.throws(
    () => lookupView(old.found('ash').state, id('ash'), { name: 'web', from: null, type: 'A' }, anybody),
    /has no DNS for pods/,
  )
})

test('a caller of one namespace finds nothing of others', () => {
  assert.is(dig('api.shop').length, 2)
  assert.is(dig('api', { caller: { namespace: 'shop' } }).length, 2)
  assert.match(whyNot('web.default.tutti', { caller: { namespace: 'shop' } }), /does not resolve/)
})

test.run()
