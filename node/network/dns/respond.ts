/** Answers one message after the other: names of the cluster at once, all others when the machine's name servers have answered. */
import { isLoopback } from '../../../scheduler/index.ts'
import type { NetworkView } from '../view.ts'
import { answer, type DnsRecord } from './answer.ts'
import type { Forward, Way } from './forward.ts'
import {
  type Query,
  RESULT,
  readAnswer,
  readQuery,
  STREAM_SIZE_MAX,
  writeAnswer,
  writeQuery,
  writeRefusal,
} from './message.ts'
import { askerAt, type FindStartingPod, type Names, namesOf } from './names.ts'
import type { Respond } from './sockets.ts'

/** Each question that is passed on takes up to three sockets. */
const FORWARDED_MAX = 500
const FORWARDED_PER_CLIENT_MAX = 100

export type Responder = {
  update(view: NetworkView): void
  readonly respond: Respond
}

export const createResponder = (forward: Forward, findStarting?: FindStartingPod): Responder => {
  let view: NetworkView | null = null
  let names: Names | null = null
  let turn = 0
  let forwardedCount = 0
  const countOf = new Map<string, number>()

  /** Null: too many wait, or nobody has answered. */
  const passOn = async (question: Buffer, asker: string, way: Way): Promise<Buffer | null> => {
    const count = countOf.get(asker) ?? 0
    if (forwardedCount >= FORWARDED_MAX || count >= FORWARDED_PER_CLIENT_MAX) return null
    forwardedCount++
    countOf.set(asker, count + 1)
    try {
      return await forward(question, way)
    } finally {
      forwardedCount--
      const left = (countOf.get(asker) ?? 1) - 1
      if (left === 0) countOf.delete(asker)
      else countOf.set(asker, left)
    }
  }

  /** The name is an alias of one outside. */
  const follow = async (
    query: Query,
    { name, aliases }: { readonly name: string; readonly aliases: readonly DnsRecord[] },
    asker: string,
    way: Way,
  ): Promise<Buffer> => {
    const reply = await passOn(writeQuery(name, query.question.type), asker, way)
    const found = reply && readAnswer(reply)
    if (!found) return writeRefusal(query, RESULT.failed)
    const records = [...aliases, ...found.records]
    return writeAnswer(query, { result: found.result, records, isOwn: false }, sizeFor(query, way))
  }

  return {
    update(next) {
      view = next
      names = null
    },
    respond(message, asker, way) {
      if (view === null) return null
      names ??= namesOf(view)
      // Without kernel rules, strangers with a route to the node get here. An open DNS is used to attack others.
      if (!names.isOwn(asker) && !isLoopback(asker)) return null
      const query = readQuery(message)
      if (query === null || Buffer.isBuffer(query)) return query
      const client = askerAt(names, asker, findStarting)
      const found = answer(names, query.question, client)
      if (found.type === 'outside') {
        // A forwarded name could carry data out of an internal network.
        if (client.isInternal) return writeRefusal(query, RESULT.failed)
        if (found.aliases.length > 0) return follow(query, found, asker, way)
        return passOn(message, asker, way).then(reply => reply ?? writeRefusal(query, RESULT.failed))
      }
      const reply =
        found.type === 'unknown'
          ? { result: RESULT.unknown, records: [], isOwn: true }
          : { result: RESULT.fine, records: inTurn(found.records, turn++), isOwn: true }
      return writeAnswer(query, reply, sizeFor(query, way))
    },
  }
}

const sizeFor = ({ sizeMax }: Query, way: Way): number => (way === 'stream' ? STREAM_SIZE_MAX : sizeMax)

/** Many clients take the first address, so each comes first in turn. Aliases stay before what they lead to. */
const inTurn = (records: readonly DnsRecord[], turn: number): readonly DnsRecord[] => {
  const aliases = records.filter(({ type }) => type === 'CNAME')
  const others = records.slice(aliases.length)
  const first = others.length === 0 ? 0 : turn % others.length
  return [...aliases, ...others.slice(first), ...others.slice(0, first)]
}
