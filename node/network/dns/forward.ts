/** Asks other name servers what the cluster does not know. Each question has a number and a socket of its own, so that answers are hard to forge. */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { connect, isIPv6 } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import type { NameServer, NameServers } from './host-name-servers.ts'
import { asStream, isAnswerTo, messageIn, RESULT, resultOf } from './message.ts'

export type Way = 'datagram' | 'stream'

/** Null: nobody answered in time. The answer has the number of the question. */
export type Forward = (question: Buffer, way: Way) => Promise<Buffer | null>

/** Pods ask another DNS after 1 s. The first server may still answer while the next one is asked. */
const NEXT_SERVER_MS = 800
const ANSWER_MS_MAX = 5_000
/** With these, another server may do better. */
const POOR_RESULTS: readonly number[] = [RESULT.failed, RESULT.notDone, RESULT.refused]

export const createForward = (clock: Clock, nameServers: NameServers): Forward => {
  /** The last one that answered is asked first, so that a dead one delays one question only. */
  let best: NameServer | null = null

  return async (question, way) => {
    const found = await nameServers()
    const isBest = ({ address, port }: NameServer): boolean => address === best?.address && port === best.port
    const servers = [...found.filter(isBest), ...found.filter(server => !isBest(server))]
    const asked = Buffer.from(question)
    asked.writeUInt16BE(randomInt(2 ** 16), 0)
    const { promise, resolve } = Promise.withResolvers<Buffer | null>()
    const open = new Set<() => void>()
    let poor: Buffer | null = null
    let cancelNext = (): void => undefined
    const finish = (answer: Buffer | null): void => {
      cancelNext()
      cancelAll()
      for (const close of open) close()
      answer?.writeUInt16BE(question.readUInt16BE(0), 0)
      resolve(answer)
    }
    const cancelAll = clock.after(ANSWER_MS_MAX, () => finish(poor))
    const askNext = (): void => {
      cancelNext()
      const server = servers.shift()
      if (server === undefined) {
        if (open.size === 0) finish(poor)
        return
      }
      cancelNext = clock.after(NEXT_SERVER_MS, askNext)
      const close = ASK[way](server, asked, answer => {
        open.delete(close)
        if (answer !== null && !POOR_RESULTS.includes(resultOf(answer))) {
          best = server
          return finish(answer)
        }
        poor ??= answer
        askNext()
      })
      open.add(close)
    }
    askNext()
    return promise
  }
}

/** Calls `done` once, and never before it has returned. The returned function ends it without a call. */
type Ask = (server: NameServer, question: Buffer, done: (answer: Buffer | null) => void) => () => void

const askByDatagram: Ask = ({ address, port }, question, done) => {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
  const { end, cancel } = once(() => socket.close(), done)
  socket.on('error', () => end(null))
  socket.on('message', answer => {
    if (isAnswerTo(question, answer)) end(answer)
  })
  // A connected socket takes answers of this server only.
  socket.on('connect', () => socket.send(question))
  socket.connect(port, address)
  return cancel
}

const askByStream: Ask = ({ address, port }, question, done) => {
  const socket = connect({ host: address, port })
  const { end, cancel } = once(() => socket.destroy(), done)
  let read = Buffer.alloc(0)
  socket.on('error', () => end(null))
  socket.on('end', () => end(null))
  socket.on('data', chunk => {
    read = Buffer.concat([read, chunk])
    const answer = messageIn(read)
    if (answer !== null) end(isAnswerTo(question, answer) ? answer : null)
  })
  socket.write(asStream(question))
  return cancel
}

const once = (close: () => void, done: (answer: Buffer | null) => void) => {
  let isOpen = true
  const cancel = (): void => {
    if (isOpen) close()
    isOpen = false
  }
  const end = (answer: Buffer | null): void => {
    if (!isOpen) return
    cancel()
    done(answer)
  }
  return { end, cancel }
}

const ASK: Readonly<Record<Way, Ask>> = { datagram: askByDatagram, stream: askByStream }
