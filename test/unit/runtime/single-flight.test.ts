import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { singleFlight } from '../../../node/runtime/single-flight.ts'

const setup = () => {
  const asked: { readonly about: string; readonly answer: PromiseWithResolvers<string> }[] = []
  const query = singleFlight((about: string) => {
    const answer = Promise.withResolvers<string>()
    asked.push({ about, answer })
    return answer.promise
  })
  return { asked, query, abouts: () => asked.map(({ about }) => about).join(' ') }
}

test('callers that ask at the same time share one answer', async () => {
  const { asked, query, abouts } = setup()
  const answers = Promise.all([query('a'), query('a'), query('a')])
  await turn()
  assert.is(abouts(), 'a')
  asked[0]?.answer.resolve('one')
  assert.equal(await answers, ['one', 'one', 'one'])
})

test('callers that arrive while an answer is under way share the next one', async () => {
  const { asked, query, abouts } = setup()
  const first = query('a')
  await turn()
  const others = [query('a'), query('a'), query('a')]
  const other = query('b')
  await turn()
  assert.is(abouts(), 'a b', 'other queries do not wait')
  asked[0]?.answer.resolve('old')
  assert.is(await first, 'old')
  await turn()
  assert.is(abouts(), 'a b a')
  asked[2]?.answer.resolve('new')
  assert.equal(await Promise.all(others), ['new', 'new', 'new'])
  asked[1]?.answer.resolve('of b')
  assert.is(await other, 'of b')
  void query('a')
  await turn()
  assert.is(abouts(), 'a b a a', 'nothing is remembered')
})

test('a failure reaches those who asked before it, and no others', async () => {
  const { asked, query } = setup()
  const first = query('a').catch((thrown: Error) => thrown.message)
  await turn()
  const second = query('a')
  asked[0]?.answer.reject(new Error('away'))
  assert.is(await first, 'away')
  await turn()
  asked[1]?.answer.resolve('back')
  assert.is(await second, 'back')
})

test.run()
