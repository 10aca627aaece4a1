import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { singleFlight } from '../../../node/runtime/single-flight.ts'

const setup = () => {
  const queries: { readonly key: string; readonly result: PromiseWithResolvers<string> }[] = []
  const query = singleFlight((key: string) => {
    const result = Promise.withResolvers<string>()
    queries.push({ key, result })
    return result.promise
  })
  return { queries, query, keys: () => queries.map(({ key }) => key).join(' ') }
}

test('concurrent callers share one query', async () => {
  const { queries, query, keys } = setup()
  const results = Promise.all([query('a'), query('a'), query('a')])
  await turn()
  assert.is(keys(), 'a')
  queries[0]?.result.resolve('one')
  assert.equal(await results, ['one', 'one', 'one'])
})

test('callers that arrive while a query is in flight share the next one', async () => {
  const { queries, query, keys } = setup()
  const first = query('a')
  await turn()
  const others = [query('a'), query('a'), query('a')]
  const other = query('b')
  await turn()
  assert.is(keys(), 'a b', 'other queries do not wait')
  queries[0]?.result.resolve('old')
  assert.is(await first, 'old')
  await turn()
  assert.is(keys(), 'a b a')
  queries[2]?.result.resolve('new')
  assert.equal(await Promise.all(others), ['new', 'new', 'new'])
  queries[1]?.result.resolve('of b')
  assert.is(await other, 'of b')
  void query('a')
  await turn()
  assert.is(keys(), 'a b a a', 'results are not cached')
})

test('a failure reaches only the callers of the failed query', async () => {
  const { queries, query } = setup()
  const first = query('a').catch((thrown: Error) => thrown.message)
  await turn()
  const second = query('a')
  queries[0]?.result.reject(new Error('away'))
  assert.is(await first, 'away')
  await turn()
  queries[1]?.result.resolve('back')
  assert.is(await second, 'back')
})

test.run()
