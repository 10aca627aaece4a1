/** The DNS of this node's pods: knows the names of the cluster, and asks the machine's name servers for all others. */
import { backoffMs, isInRange, otherDnsOf } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { NetworkView } from '../view.ts'
import { createForward } from './forward.ts'
import { hostNameServers, type NameServers } from './host-name-servers.ts'
import type { FindStartingPod } from './names.ts'
import { createResponder } from './respond.ts'
import { openSockets, type Respond } from './sockets.ts'

export type Dns = {
  /** After each change of the network. */
  update(view: NetworkView): void
  /** Where it listens, by the address that pods ask. Not 53: kernel rules must lead questions there. */
  ports(): ReadonlyMap<string, number>
  /** As sentences. */
  problems(): readonly string[]
  stop(): Promise<void>
}

export type DnsParts = {
  readonly clock: Clock
  readonly log: Log
  /** The kernel leads questions for port 53 to another one where needed. */
  readonly hasRules: boolean
  /** `ports` has changed. */
  readonly onListening: () => void
  /** Absent: a pod is known once the state has its address. */
  readonly findStarting?: FindStartingPod
  /** Absent: those of the machine. */
  readonly nameServers?: NameServers
}

export const DNS_PORT = 53
/** When another program listens on port 53 of all addresses. */
export const DNS_PORT_ELSEWHERE = 7753
/** The kernel gets the address a little after the first view. Later, another program may end that has the ports. */
const [OPEN_AGAIN_MS_MIN, OPEN_AGAIN_MS_MAX] = [50, 5_000]

export const createDns = ({
  clock,
  log,
  hasRules,
  onListening,
  findStarting,
  nameServers,
}: DnsParts): Dns => {
  let view: NetworkView | null = null
  const isOwn = (address: string): boolean =>
    view !== null && (isInRange(address, view.ranges.pods) || isInRange(address, view.ranges.services))
  const forward = createForward(clock, nameServers ?? hostNameServers({ clock, isOwn }))
  const { update, respond } = createResponder(forward, findStarting)
  const listeners = new Map<string, Listener>()

  return {
    update(next) {
      view = next
      update(next)
      if (listeners.size > 0) return
      // Rules lead questions for the second address to other nodes. Without rules they end here.
      for (const address of [next.self.gateway, otherDnsOf(next.ranges)])
        listeners.set(address, listenAt(address, { clock, log, hasRules, onListening, respond }))
    },
    ports: () =>
      new Map(
        [...listeners].flatMap(([address, listener]) => {
          const port = listener.port()
          return port === null ? [] : [[address, port]]
        }),
      ),
    problems: () => [...listeners.values()].flatMap(listener => listener.problem() ?? []),
    stop: async () => void (await Promise.all([...listeners.values()].map(listener => listener.stop()))),
  }
}

type Listener = {
  port(): number | null
  problem(): string | null
  stop(): Promise<void>
}

type Listening = Pick<DnsParts, 'clock' | 'log' | 'hasRules' | 'onListening'> & { readonly respond: Respond }

/** Tries until it listens. */
const listenAt = (address: string, { clock, log, hasRules, onListening, respond }: Listening): Listener => {
  let port: number | null = null
  let problem: string | null = null
  let isStopped = false
  let failures = 0
  let cancel = (): void => undefined
  let close = async (): Promise<void> => undefined

  const open = async (): Promise<void> => {
    for (const candidate of hasRules ? [DNS_PORT, DNS_PORT_ELSEWHERE] : [DNS_PORT]) {
      try {
        close = await openSockets(address, candidate, respond)
        port = candidate
        problem = null
        return
      } catch (thrown) {
        problem = `pods get no answers of DNS: ${messageOf(thrown)}`
        if ((thrown as NodeJS.ErrnoException).code !== 'EADDRINUSE') return
        problem = `pods get no answers of DNS: another program has port ${candidate} of ${address}; let it listen on fewer addresses`
      }
    }
  }
  const attempt = async (): Promise<void> => {
    await open()
    if (isStopped) return
    if (port !== null) return onListening()
    log.debug('dns does not listen', { address, problem })
    cancel = clock.after(backoffMs(OPEN_AGAIN_MS_MIN, OPEN_AGAIN_MS_MAX, failures++), () => {
      opening = attempt()
    })
  }
  let opening = attempt()

  return {
    port: () => port,
    problem: () => problem,
    async stop() {
      isStopped = true
      cancel()
      await opening
      await close()
    },
  }
}
