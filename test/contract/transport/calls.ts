/** The transport contract for calls. */
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { FRAME_BYTES_MAX } from '../../../node/encoding/codec.ts'
import { firstOf } from '../../../node/transport/transport.ts'
import { all, CALL, failureOf, mesh, type Story, until } from './world.ts'

/** Returns the first value, and leaves the iterator open. */
const peekFirst = async (values: AsyncIterable<unknown>): Promise<unknown> =>
  (await values[Symbol.asyncIterator]().next()).value

/** Adds the tests for calls. */
export const calls = (story: Story): void => {
  story('a call streams values in order and ends', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    oak.onCall('api', async function* ({ from, request }) {
      yield { from, request }
      for (let count = 0; count < 500; count += 1) yield count
    })
    await mesh(ash, oak)
    const values = await all(ash.call(oak.self, 'api', { path: '/x' }, CALL))
    assert.equal(values[0], { from: ash.self, request: { path: '/x' } })
    assert.equal(values.slice(1), [...Array(500).keys()])
  })

  story(
    'a responder’s failure arrives with code, text and facts, after the values before it',
    async ({ open }) => {
      const [ash, oak] = [await open('ash'), await open('oak')]
      oak.onCall('api', async function* () {
        yield 'one'
        throw new Failure(
          'E_NO_LEADER',
          { message: 'no leader', why: 'an election is on', try: 'again' },
          { facts: { term: 7 } },
        )
      })
      await mesh(ash, oak)
      const seen: unknown[] = []
      try {
        for await (const value of ash.call(oak.self, 'api', null, CALL)) seen.push(value)
        assert.unreachable()
      } catch (thrown) {
        assert.instance(thrown, Failure)
        const { code, message, why, hint, facts } = thrown as Failure
        assert.equal(
          { code, message, why, hint, facts },
          {
            code: 'E_NO_LEADER',
            message: 'no leader',
            why: 'an election is on',
            hint: 'again',
            facts: { term: 7 },
          },
        )
      }
      assert.equal(seen, ['one'])
    },
  )

  story(
    'ending the iteration early or aborting the caller’s signal aborts the responder',
    async ({ open }) => {
      const [ash, oak] = [await open('ash'), await open('oak')]
      const aborted: unknown[] = []
      oak.onCall('api', async function* ({ request, signal }) {
        yield 'first'
        await new Promise<void>(resolve => signal.addEventListener('abort', () => resolve()))
        aborted.push(request)
      })
      await mesh(ash, oak)
      assert.is(await firstOf(ash.call(oak.self, 'api', 'early', CALL)), 'first')
      await until('the responder to be aborted', () => aborted.length === 1)
      const controller = new AbortController()
      const values = ash
        .call(oak.self, 'api', 'signal', { ...CALL, signal: controller.signal })
        [Symbol.asyncIterator]()
      await values.next()
      const pending = values.next().then(
        () => 'a value',
        (thrown: Failure) => thrown.code,
      )
      controller.abort()
      assert.is(await pending, 'E_UNREACHABLE')
      await until('the responder to be aborted', () => aborted.length === 2)
      const unread = new AbortController()
      assert.is(
        await peekFirst(ash.call(oak.self, 'api', 'unread', { ...CALL, signal: unread.signal })),
        'first',
      )
      unread.abort()
      await until('the responder to be aborted without a pending read', () => aborted.length === 3)
      assert.equal(aborted, ['early', 'signal', 'unread'])
    },
  )

  story('the deadline applies only until the first value', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    oak.onCall('api', async function* ({ request }) {
      if (request === 'talk') yield 'soon'
      await new Promise(resolve => setTimeout(resolve, 1_100))
      yield 'late'
    })
    await mesh(ash, oak)
    assert.is((await failureOf(ash.call(oak.self, 'api', 'silent', { timeoutMs: 100 }))).code, 'E_TIMEOUT')
    assert.equal(await all(ash.call(oak.self, 'api', 'talk', { timeoutMs: 1_000 })), ['soon', 'late'])
  })

  story(
    'a call to a non-member, to a dead member or above the frame limit fails with its reason',
    async ({ open }) => {
      const [ash, oak] = [await open('ash'), await open('oak')]
      assert.is((await failureOf(ash.call(oak.self, 'api', null, CALL))).code, 'E_UNREACHABLE')
      await mesh(ash, oak)
      oak.onCall('api', async function* () {
        yield new Uint8Array(FRAME_BYTES_MAX + 1)
      })
      const huge = new Uint8Array(FRAME_BYTES_MAX + 1)
      assert.is((await failureOf(ash.call(oak.self, 'api', huge, CALL))).code, 'E_TOO_LARGE')
      assert.is((await failureOf(ash.call(oak.self, 'api', null, CALL))).code, 'E_TOO_LARGE')
      await oak.stop()
      assert.is((await failureOf(ash.call(oak.self, 'api', null, CALL))).code, 'E_UNREACHABLE')
    },
  )

  story('a call fails when the responder dies in the middle of its response', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    oak.onCall('api', async function* ({ signal }) {
      yield 'first'
      await new Promise<void>(resolve => signal.addEventListener('abort', () => resolve()))
    })
    await mesh(ash, oak)
    const seen: unknown[] = []
    const failing = (async () => {
      for await (const value of ash.call(oak.self, 'api', null, CALL)) {
        seen.push(value)
        void oak.stop()
      }
    })()
    const code = await failing.then(
      () => 'complete',
      (thrown: Failure) => thrown.code,
    )
    assert.equal([seen, code], [['first'], 'E_UNREACHABLE'])
  })

  story('a slow reader applies backpressure to the responder, and receives every value', async ({ open }) => {
    const [ash, oak] = [await open('ash'), await open('oak')]
    const chunk = new Uint8Array(64 * 1024)
    let produced = 0
    oak.onCall('api', async function* () {
      for (; produced < 400; produced += 1) yield chunk
    })
    await mesh(ash, oak)
    const values = ash.call(oak.self, 'api', null, CALL)[Symbol.asyncIterator]()
    await values.next()
    await new Promise(resolve => setTimeout(resolve, 400))
    const ahead = produced
    let count = 1
    while (!(await values.next()).done) count += 1
    assert.is(count, 400)
    assert.ok(ahead < 200, `${ahead} of 400 chunks were produced for a reader that read one`)
  })
}
