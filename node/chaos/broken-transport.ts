/**
 * A transport wrapper for fault injection. It drops or delays traffic to and from peers while the connections stay
 * open, like a network that loses packets.
 */
import type { Clock } from '../async/clock.ts'
import { pause } from '../async/stream.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { CallOptions, PeerId, Transport } from '../transport/transport.ts'

export type Breakage = {
  readonly clock: Clock
  isCutOff(peer: PeerId): boolean
  /** The injected latency; 0 for none. */
  delayMs(): number
}

export const brokenTransport = (transport: Transport, { clock, isCutOff, delayMs }: Breakage): Transport => {
  /**
   * A FIFO of delayed deliveries. Each timer runs the oldest one, so order is preserved whichever timer fires first.
   */
  const waiting: (() => void)[] = []
  const delay = (action: () => void): void => {
    const waitMs = delayMs()
    if (waitMs === 0 && waiting.length === 0) return action()
    waiting.push(action)
    clock.after(waitMs, () => waiting.shift()!())
  }
  const applyFaults = async (to: PeerId, options: CallOptions): Promise<void> => {
    const { timeoutMs, signal = new AbortController().signal } = options
    const isLost = isCutOff(to)
    const waitMs = isLost ? timeoutMs : delayMs()
    if (waitMs > 0) await pause(clock, waitMs, signal)
    if (isLost || isCutOff(to)) throw new Failure('E_TIMEOUT', `no response within ${timeoutMs} ms`)
  }
  const receive =
    (handler: (from: PeerId, message: unknown) => void) =>
    (from: PeerId, message: unknown): void =>
      isCutOff(from) ? undefined : delay(() => handler(from, message))

  const overrides: Partial<Transport> = {
    send(to, channel, message) {
      if (isCutOff(to)) return true
      let isQueued = true
      delay(() => {
        isQueued = transport.send(to, channel, message)
      })
      return isQueued
    },
    onMessage: (channel, handler) => transport.onMessage(channel, receive(handler)),
    onPublished: (topic, handler) => transport.onPublished(topic, receive(handler)),
    async *call(to, protocol, request, options) {
      await applyFaults(to, options)
      yield* transport.call(to, protocol, request, options)
    },
    async open(to, request, options) {
      await applyFaults(to, options)
      return transport.open(to, request, options)
    },
    onCall: (protocol, responder) =>
      transport.onCall(protocol, call => {
        if (isCutOff(call.from))
          throw new Failure('E_UNREACHABLE', 'this node is partitioned by an injected fault')
        return responder(call)
      }),
  }
  // Methods are bound to the original transport, because private fields are not accessible through a Proxy.
  return new Proxy(transport, {
    get(target, name) {
      const value = overrides[name as keyof Transport] ?? Reflect.get(target, name, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}
