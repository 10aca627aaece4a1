// Routes that an API loads lazily on its first request.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Dialect } from '../../../../node/api/dialect.ts'
import { createRouter } from '../../../../node/api/http/router.ts'
import { json } from '../../../../node/api/requests/reply.ts'
import type { Route } from '../../../../node/api/requests/route.ts'

const route = (path: string): Route => ({
  method: 'GET',
  path,
  access: { role: 'viewer', scope: 'any' },
  handler: () => json({}),
})

const routerWith = (lateRoutes: NonNullable<Dialect['lateRoutes']>) => {
  const dialect = (name: string): Dialect => ({
    name,
    mount: () => undefined,
    owns: ({ path }) => path.startsWith(`/${name}/`),
    errorReply: () => json({}),
  })
  const { match } = createRouter([dialect('other'), { ...dialect('late'), lateRoutes }])
  return async (path: string) => (await match({ method: 'GET', path, headers: {}, query: {} })).type
}

test('concurrent first requests load lazy routes once, and wait until all are loaded', async () => {
  let loads = 0
  const match = routerWith(async function* () {
    loads++
    yield route('/late/a')
    await new Promise(setImmediate)
    yield route('/late/b')
  })
  assert.is(await match('/other/a'), 'none')
  assert.is(loads, 0, 'a request to another API does not load them')
  assert.equal(await Promise.all([match('/late/a'), match('/late/b')]), ['found', 'found'])
  assert.is(await match('/late/c'), 'none')
  assert.is(loads, 1, 'an unknown path does not load them again')
})

test('a failed load of lazy routes is retried by the next request', async () => {
  let isBroken = true
  const match = routerWith(async function* () {
    if (isBroken) throw new Error('no such file')
    yield route('/late/a')
  })
  const refused = await match('/late/a').catch((thrown: Error) => thrown.message)
  assert.is(refused, 'no such file')
  isBroken = false
  assert.is(await match('/late/a'), 'found')
})

test.run()
