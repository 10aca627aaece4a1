/** A request reaches a route only if the route's API owns the request, and no earlier API does. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Dialect, DialectFactory } from '../../../node/api/dialect.ts'
import type { Route } from '../../../node/api/requests/route.ts'
import { DIALECTS } from '../../../node/dialects/dialects.ts'
import { createApi } from '../../../node/lifecycle/create-api.ts'
import { optionsFor } from '../../harness/api/api-cluster.ts'
import { apiWorld } from '../../harness/api/world.ts'

/** The headers by which an API distinguishes its requests from those of other APIs. */
const HEADERS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  kubernetes: { accept: 'application/json, */*', 'user-agent': 'kubectl/v1.32.0' },
  marathon: { accept: 'application/json' },
  mesos: { 'accept-encoding': 'identity' },
}

const QUERIES: Readonly<Record<string, Readonly<Record<string, string>>>> = { mesos: { limit: '100' } }

/** `/v:apiVersion(^\\d+\\.\\d+$)/containers/:name` is `/v1.41/containers/x`. */
const exampleOf = (path: string): string =>
  path.replace(/:apiVersion\([^)]*\)/, '1.41').replace(/:\w+|\*/g, 'x')

test('every route of every API is reachable', async () => {
  const dialects: Dialect[] = []
  const recorded =
    (factory: DialectFactory): DialectFactory =>
    deps => {
      const dialect = factory(deps)
      dialects.push(dialect)
      return dialect
    }
  const [first, ...others] = DIALECTS
  createApi(optionsFor('/tmp', 'never-started', false), apiWorld(['ash']).deps('ash'), [
    recorded(first),
    ...others.map(recorded),
  ])
  for (const dialect of dialects) {
    const routes: Route[] = []
    dialect.mount({ add: route => void routes.push(route) })
    for await (const route of dialect.lateRoutes?.() ?? []) routes.push(route)
    const headers = HEADERS[dialect.name] ?? {}
    const query = QUERIES[dialect.name] ?? {}
    for (const { method, path } of routes) {
      const request = { method, path: exampleOf(path), headers, query }
      assert.is(dialects.find(({ owns }) => owns(request))?.name, dialect.name, `${method} ${request.path}`)
    }
  }
})

test.run()
