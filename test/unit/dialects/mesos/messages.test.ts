import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json, JsonMap } from '../../../../node/api/manifests/json.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import {
  contentTypeOf,
  type MessageType,
  readMessage,
  recordOf,
  writeMessage,
} from '../../../../node/dialects/mesos/messages/messages.ts'
import { decodeMessage } from '../../../../node/dialects/mesos/messages/protobuf.ts'
import {
  type Field,
  type Message,
  messageNamed,
  type ValueType,
} from '../../../../node/dialects/mesos/messages/schema.ts'

const JSON_TYPE = 'application/json'
const PROTOBUF_TYPE = 'application/x-protobuf'

const TYPES: readonly MessageType[] = [
  'scheduler.Call',
  'scheduler.Event',
  'executor.Call',
  'executor.Event',
  'master.Call',
  'master.Response',
  'master.Event',
]

/** Encoded by the Java library of Mesos 1.11. */
const ENCODED: readonly { readonly type: MessageType; readonly hex: string; readonly message: JsonMap }[] = [
  {
    type: 'scheduler.Call',
    hex: '10011a230a210a04726f6f741205636166c3a92100000000000004402801520208066203776562',
    message: {
      type: 'SUBSCRIBE',
      subscribe: {
        framework_info: {
          user: 'root',
          name: 'café',
          failover_timeout: 2.5,
          checkpoint: true,
          capabilities: [{ type: 'MULTI_ROLE' }],
          roles: ['web'],
        },
      },
    },
  },
  {
    type: 'scheduler.Call',
    hex:
      '0a040a026631100322550a040a026f31124d080112490a470a017412040a0274311a040a02613122130a046370757310001a09' +
      '09000000000000e03f320200ff720b08809ce8afedffffffff017a100a036d656d1209090000000000005040',
    message: {
      framework_id: { value: 'f1' },
      type: 'ACCEPT',
      accept: {
        offer_ids: [{ value: 'o1' }],
        operations: [
          {
            type: 'LAUNCH',
            launch: {
              task_infos: [
                {
                  name: 't',
                  task_id: { value: 't1' },
                  agent_id: { value: 'a1' },
                  resources: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 0.5 } }],
                  data: 'AP8=',
                  max_completion_time: { nanoseconds: -5e9 },
                  limits: { mem: { value: 64 } },
                },
              ],
            },
          },
        ],
      },
    },
  },
  {
    type: 'scheduler.Event',
    hex: '08063a110a040a02613118f7ffffffffffffffff01',
    message: { type: 'FAILURE', failure: { agent_id: { value: 'a1' }, status: -9 } },
  },
]

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

const readJson = (type: MessageType, message: unknown): JsonMap =>
  readMessage(type, Buffer.from(JSON.stringify(message)), JSON_TYPE)

const refusalOf = (act: () => unknown): Failure => {
  try {
    act()
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown
    throw thrown
  }
  throw new Error('nothing was rejected')
}

const values = (type: ValueType): fc.Arbitrary<Json> => {
  if (type.type === 'message') return messages(type)
  if (type.type === 'enum') return fc.constantFrom(...type.numbers.keys())
  if (type.type === 'string') return fc.string({ unit: 'grapheme', maxLength: 8 })
  if (type.type === 'bytes')
    return fc.uint8Array({ maxLength: 8 }).map(bytes => Buffer.from(bytes).toString('base64'))
  if (type.type === 'bool') return fc.boolean()
  if (type.type === 'double')
    return fc.double({ noNaN: true, noDefaultInfinity: true }).map(value => value + 0)
  if (type.type !== 'integer') return fc.constant(null)
  return fc.integer({ min: Math.max(type.min, -1e15), max: Math.min(type.max, 1e15) })
}

/** Generates messages with only a few optional fields, because the schemas are large. */
const messages = (schema: Message): fc.Arbitrary<JsonMap> => {
  const isRequired = ({ form }: Field): boolean => form === 'required'
  const optional = schema.fields.filter(field => !isRequired(field))
  return fc.subarray(optional, { maxLength: Math.min(3, optional.length) }).chain(some => {
    const fields = [...schema.fields.filter(isRequired), ...some]
    return fc.record(Object.fromEntries(fields.map(field => [field.name, fieldValues(field)])), {
      noNullPrototype: true,
    })
  })
}

const fieldValues = ({ form, value }: Field): fc.Arbitrary<Json> => {
  if (form === 'list') return fc.array(values(value), { minLength: 1, maxLength: 2 })
  if (form === 'map')
    return fc.dictionary(fc.string(), values(value), { minKeys: 1, maxKeys: 2, noNullPrototype: true })
  return values(value)
}

test("messages are decoded and encoded as by Mesos' own library", () => {
  for (const { type, hex, message } of ENCODED) {
    assert.equal(readMessage(type, Buffer.from(hex, 'hex'), PROTOBUF_TYPE), message)
    assert.is(Buffer.from(writeMessage(type, message, PROTOBUF_TYPE)).toString('hex'), hex)
  }
})

test('a message is the same after a round trip as protobuf', () => {
  for (const type of TYPES)
    fc.assert(
      fc.property(messages(messageNamed(type)), message => {
        assert.equal(readMessage(type, writeMessage(type, message, PROTOBUF_TYPE), PROTOBUF_TYPE), message)
      }),
      { numRuns: 50 },
    )
})

test('a round trip as JSON adds nothing but defaults', () => {
  for (const type of TYPES)
    fc.assert(
      fc.property(messages(messageNamed(type)), message => {
        const once = readMessage(type, writeMessage(type, message, JSON_TYPE), JSON_TYPE)
        assert.equal(readMessage(type, writeMessage(type, once, PROTOBUF_TYPE), PROTOBUF_TYPE), once)
        assert.equal(writeMessage(type, once, JSON_TYPE), writeMessage(type, message, JSON_TYPE))
      }),
      { numRuns: 50 },
    )
})

test('JSON has the defaults of fields that are not set, and is ASCII only', () => {
  const event = { type: 'ERROR', error: { message: 'café 🚢' } }
  assert.is(
    text(writeMessage('scheduler.Event', event, undefined)),
    '{"type":"ERROR","error":{"message":"caf\\u00e9 \\ud83d\\udea2"}}',
  )
  const call = { type: 'DECLINE', decline: { offer_ids: [{ value: 'o1' }], filters: {} } }
  assert.equal(JSON.parse(text(writeMessage('scheduler.Call', call, JSON_TYPE))), {
    type: 'DECLINE',
    decline: { offer_ids: [{ value: 'o1' }], filters: { refuse_seconds: 5 } },
  })
})

test('nulls, empty lists, unknown fields and unknown enum values are dropped', () => {
  const call = {
    type: 'REVIVES',
    framework_id: null,
    revive: { roles: [] },
    later: 1,
    ['__proto__']: { type: 'KILL' },
  }
  assert.equal(readJson('scheduler.Call', call), { revive: {} })
  const unknown = Buffer.from('10630a040a026631fa0f0101', 'hex')
  assert.equal(readMessage('scheduler.Call', unknown, PROTOBUF_TYPE), { framework_id: { value: 'f1' } })
})

test('numbers may be sent as strings', () => {
  const call = { type: 'DECLINE', decline: { filters: { refuse_seconds: '2.5' } } }
  assert.equal(readJson('scheduler.Call', call).decline, { filters: { refuse_seconds: 2.5 } })
})

test('only the limits of a task may be infinite', () => {
  const task = {
    name: 't',
    task_id: { value: 't' },
    agent_id: { value: 'a' },
    limits: { cpus: { value: 'Infinity' } },
  }
  const event = { launch: { task } }
  for (const type of [JSON_TYPE, PROTOBUF_TYPE])
    assert.equal(readMessage('executor.Event', writeMessage('executor.Event', event, type), type), event)
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: { value: 'Infinity' } }]
  assert.is(
    refusalOf(() => readJson('executor.Event', { launch: { task: { ...task, resources } } })).code,
    'E_INVALID',
  )
})

test('the largest int64 does not overflow in a round trip', () => {
  const shown = { unavailability: { start: { nanoseconds: '9223372036854775807' } } }
  const schedule = { update_maintenance_schedule: { schedule: { windows: [shown] } } }
  const json = text(writeMessage('master.Call', readJson('master.Call', schedule), JSON_TYPE))
  const [digits = ''] = /\d{10,}/.exec(json) ?? []
  assert.ok(BigInt(digits) < 2n ** 63n, `${digits} fits in an int64`)
})

test('packed lists and messages split into several parts are decoded', () => {
  const check = messageNamed('HealthCheck.HTTPCheckInfo')
  assert.equal(decodeMessage(check, Buffer.from('2204c801cc0120cd01', 'hex')), { statuses: [200, 204, 205] })
  const declined = Buffer.from('2a060a040a026f312a060a040a026f32', 'hex')
  assert.equal(readMessage('scheduler.Call', declined, PROTOBUF_TYPE), {
    decline: { offer_ids: [{ value: 'o1' }, { value: 'o2' }] },
  })
})

test('an outgoing message that lacks a required field is an internal error', () => {
  assert.throws(
    () => writeMessage('scheduler.Event', { error: {} }, undefined),
    /wrong scheduler.Event to send: .* error.message/,
  )
})

test('an invalid value is rejected with its field path', () => {
  const info = { user: 'root', name: 'x' }
  for (const [field, call] of [
    ['subscribe.framework_info', { subscribe: {} }],
    ['subscribe.framework_info.user', { subscribe: { framework_info: { name: 'x' } } }],
    ['subscribe.framework_info.roles', { subscribe: { framework_info: { ...info, roles: 'web' } } }],
    [
      'subscribe.framework_info.checkpoint',
      { subscribe: { framework_info: { ...info, checkpoint: 'true' } } },
    ],
    ['accept.offer_ids[1].value', { accept: { offer_ids: [{ value: 'o1' }, { value: 7 }] } }],
    ['accept.operations[0].launch', { accept: { operations: [{ launch: [] }] } }],
    ['decline.filters.refuse_seconds', { decline: { filters: { refuse_seconds: 'soon' } } }],
    ['acknowledge.uuid', { acknowledge: { agent_id: { value: 'a' }, task_id: { value: 't' }, uuid: '*' } }],
  ] as const) {
    const { code, message, facts } = refusalOf(() => readJson('scheduler.Call', call))
    assert.is(code, 'E_INVALID')
    assert.is(facts.field, field)
    assert.ok(message.includes(field), `"${message}" names ${field}`)
  }
})

test('a missing required field is also rejected in protobuf', () => {
  const { code, message } = refusalOf(() =>
    readMessage('scheduler.Call', Buffer.from('1a00', 'hex'), PROTOBUF_TYPE),
  )
  assert.equal([code, message], ['E_INVALID', 'the required field subscribe.framework_info is missing'])
})

test('malformed bodies are rejected', () => {
  const nested = (levels: number): string => `${'{"parent":'.repeat(levels)}{}${'}'.repeat(levels)}`
  for (const [body, contentType] of [
    ['', JSON_TYPE],
    ['[]', JSON_TYPE],
    ['{', undefined],
    ['{}', 'text/plain'],
    ['{}', PROTOBUF_TYPE],
    ['\x0a\x7f', PROTOBUF_TYPE],
    [`{"subscribed":{"container_id":${nested(50_000)}}}`, JSON_TYPE],
  ] as const)
    assert.is(
      refusalOf(() => readMessage('executor.Event', Buffer.from(body), contentType)).code,
      'E_INVALID',
    )
})

test('a client gets protobuf only if it does not accept JSON', () => {
  for (const accept of [undefined, '*/*', JSON_TYPE, `${PROTOBUF_TYPE}, ${JSON_TYPE};q=0.5`, 'text/html'])
    assert.is(contentTypeOf(accept), JSON_TYPE)
  assert.is(contentTypeOf(PROTOBUF_TYPE), PROTOBUF_TYPE)
})

test('a RecordIO record starts with its length in bytes', () => {
  assert.is(text(recordOf(Buffer.from('{"type":"HEARTBEAT"}'))), '20\n{"type":"HEARTBEAT"}')
})

test.run()
