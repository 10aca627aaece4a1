/**
 * The protobuf decoders decode or reject any body with bounded CPU time, and the result's size is proportional to the
 * body's.
 */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hasCode } from '../../../node/diagnostics/errors.ts'
import { parseProtobuf } from '../../../node/dialects/kubernetes/bodies/protobuf/protobuf.ts'
import { type MessageType, readMessage } from '../../../node/dialects/mesos/messages/messages.ts'
import { messageOf } from '../../../node/encoding/protobuf.ts'

const PROTOBUF = 'application/x-protobuf'
const MIB = 1024 ** 2
/** Before the limits, the large bodies below took several seconds. */
const CPU_MS_MAX = 1_000
/** Two bytes can decode to a long field name. */
const GROWTH_MAX = 40

const field = (number: number, ...chunks: readonly Uint8Array[]): Buffer =>
  Buffer.from(messageOf([{ field: number, value: Buffer.concat(chunks) }]))
const nested = (numbers: readonly number[], inner: Uint8Array): Uint8Array =>
  numbers.reduceRight((bytes, number) => field(number, bytes), inner)
const repeated = (bytes: Uint8Array, count: number): Buffer => Buffer.alloc(bytes.length * count, bytes)

type Decode = (body: Uint8Array) => Promise<unknown>

const mesos =
  (type: MessageType, contentType = PROTOBUF): Decode =>
  async body => {
    try {
      return readMessage(type, body, contentType)
    } catch (thrown) {
      assert.ok(hasCode(thrown, 'E_INVALID'), String(thrown))
      assert.not.match(String((thrown as Error).cause), /TypeError|call stack/)
      return thrown
    }
  }

const kubernetes =
  (apiVersion: string, kind: string): Decode =>
  body => {
    const type = field(1, field(1, Buffer.from(apiVersion)), field(2, Buffer.from(kind)))
    return parseProtobuf(Buffer.concat([Buffer.from('k8s\0'), type, field(2, body)])).catch(thrown => {
      assert.not.match(String(thrown), /TypeError|call stack/)
      return thrown
    })
  }

const POD = kubernetes('v1', 'Pod')
const DECODERS = [
  mesos('scheduler.Call'),
  mesos('executor.Call'),
  mesos('master.Call'),
  POD,
  kubernetes('apps/v1', 'Deployment'),
]

/** Returns the message of the rejection, or null. */
const checkCost = async (decode: Decode, body: Uint8Array): Promise<string | null> => {
  const before = process.threadCpuUsage()
  const result = await decode(body)
  const { user, system } = process.threadCpuUsage(before)
  assert.ok((user + system) / 1_000 < CPU_MS_MAX, `${body.length} bytes took ${user + system} µs`)
  if (result instanceof Error) return result.message
  assert.ok(
    JSON.stringify(result).length <= 100 + GROWTH_MAX * body.length,
    "the result's size is proportional to the body's",
  )
  return null
}

// Loads the schemas first, so that loading is not measured.
test.before(async () => {
  await POD(new Uint8Array())
})

/** Small field numbers reach deep into the schemas. */
const numbers = fc.oneof(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 20 }))
const { message } = fc.letrec<{ message: Uint8Array; part: Uint8Array }>(tie => ({
  message: fc.array(tie('part'), { maxLength: 4 }).map(parts => Buffer.concat(parts)),
  part: fc.oneof(
    { maxDepth: 5 },
    fc
      .tuple(numbers, fc.bigInt(-(2n ** 63n), 2n ** 63n))
      .map(([at, value]) => messageOf([{ field: at, value }])),
    fc.tuple(numbers, fc.double()).map(([at, double]) => messageOf([{ field: at, double }])),
    fc.tuple(numbers, fc.uint8Array({ maxLength: 6 })).map(([at, bytes]) => field(at, bytes)),
    { weight: 4, arbitrary: fc.tuple(numbers, tie('message')).map(([at, inner]) => field(at, inner)) },
  ),
}))

test('any bytes, and any tree of fields, are decoded or rejected', async () => {
  const bodies = fc.oneof(fc.uint8Array({ maxLength: 40 }), message)
  await fc.assert(
    fc.asyncProperty(bodies, async body => {
      for (const decode of DECODERS) await checkCost(decode, body)
    }),
    { numRuns: 300 },
  )
})

test('a body filled with repeated fields at any depth takes bounded CPU time', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom(...DECODERS),
      fc.array(numbers, { maxLength: 3 }),
      numbers,
      async (decode, path, last) => {
        await checkCost(decode, nested(path, repeated(field(last), MIB)))
      },
    ),
    { numRuns: 20 },
  )
})

test('a body above a limit is rejected, and the error names the limit', async () => {
  const statuses = [4, 2, 2, 1, 8, 1, 4]
  const parents = Array<number>(5_000).fill(2)
  const json = mesos('scheduler.Call', 'application/json')
  const cases: readonly (readonly [Decode, Uint8Array, RegExp])[] = [
    [mesos('master.Call'), repeated(Buffer.from([8, 1]), 4 * MIB), /more than \d+ values/],
    [mesos('scheduler.Call'), nested(statuses, Buffer.alloc(4 * MIB, 1)), /more than \d+ values/],
    [mesos('executor.Call'), nested([5, 1, 13, 4, ...parents], new Uint8Array()), /more than 100 levels/],
    [mesos('scheduler.Call'), nested([15], repeated(field(1), 257)), /roles has 257 entries/],
    [json, Buffer.from(`{"a":[${'{},'.repeat(MIB)}{}]}`), /more than \d+ values/],
    [json, Buffer.from('['.repeat(MIB)), /more than 100 levels/],
    [POD, nested([2], repeated(field(2), MIB)), /more than \d+ values/],
    [POD, nested([1, 17, 7, 1], Buffer.from(`[${'[],'.repeat(500_000)}0]`)), /more than \d+ values/],
    [POD, nested([1, 17, 7, 1], Buffer.from('['.repeat(MIB))), /levels deep/],
  ]
  for (const [decode, body, limit] of cases) assert.match(String(await checkCost(decode, body)), limit)
})

test.run()
