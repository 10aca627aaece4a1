/** Loses or delays what other nodes send and get, while the connections stay open: as in a network that drops packets. */
import type { Clock } from '../async/clock.ts'
import { pause } from '../async/stream.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { CallOptions, PeerId, Transport } from '../transport/transport.ts'

export type Breakage = {
  readonly clock: Clock
  isCutOff(peer: PeerId): boolean
  /** 0: nothing is late. */
  delayMs(): number
}

export const brokenTransport = (transport: Transport, { clock, isCutOff, delayMs }: Breakage): Transport => {
  /** Each timer lets the oldest one go on, so they stay in order, whichever timer is first. */
  const waiting: (() => void)[] = []
  const late = (act: () => void): void => {
    const waitMs = delayMs()
    if (waitMs === 0 && waiting.length === 0) return act()
    waiting.push(act)
    clock.after(waitMs, () => waiting.shift()!())
  }
  const pass = async (to: PeerId, options: CallOptions): Promise<void> => {
    const { timeoutMs, signal = new AbortController().signal } = options
    const isLost = isCutOff(to)
    const waitMs = isLost ? timeoutMs : delayMs()
    if (waitMs > 0) await pause(clock, waitMs, signal)
    if (isLost || isCutOff(to)) throw new Failure('E_TIMEOUT', `no answer within ${timeoutMs} ms`)
  }
  const receive =
    (handler: (from: PeerId, message: unknown) => void) =>
    (from: PeerId, message: unknown): void =>
      isCutOff(from) ? undefined : late(() => handler(from, message))

  const changed: Partial<Transport> = {
    send(to, channel, message) {
      if (isCutOff(to)) return true
      let isQueued = true
      late(() => {
        isQueued = transport.send(to, channel, message)
      })
      return isQueued
    },
    onMessage: (channel, handler) => transport.onMessage(channel, receive(handler)),
    onPublished: (topic, handler) => transport.onPublished(topic, receive(handler)),
    async *call(to, protocol, request, options) {
      await pass(to, options)
      yield* transport.call(to, protocol, request, options)
    },
    async open(to, request, options) {
      await pass(to, options)
      return transport.open(to, request, options)
    },
    onCall: (protocol, responder) =>
      transport.onCall(protocol, call => {
        if (isCutOff(call.from)) throw new Failure('E_UNREACHABLE', 'this node is cut off on purpose')
        return responder(call)
      }),
  }
  // A class with private fields takes its methods on itself only.
  return new Proxy(transport, {
    get(target, name) {
      const value = changed[name as keyof Transport] ?? Reflect.get(target, name, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}
