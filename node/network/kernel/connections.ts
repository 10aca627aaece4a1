/**
 * Connections that the kernel must forget, or they would go on leading to pods that no longer serve: it chooses a pod only once for each
 * connection. Pure until they are forgotten.
 */
import type { ServiceView } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { NetworkView } from '../view.ts'
import type { RunProgram } from './programs.ts'

const servingOf = (services: readonly ServiceView[]): ReadonlySet<string> =>
  new Set(
    services.flatMap(({ ports }) =>
      ports.flatMap(({ endpoints }) => endpoints.flatMap(({ own }) => (own === null ? [] : [own.address]))),
    ),
  )

/** Each view is compared twice: with the one before it, and with the next. */
const living = new WeakMap<NetworkView, ReadonlySet<string>>()

const livingOf = (view: NetworkView): ReadonlySet<string> => {
  const known = living.get(view)
  if (known !== undefined) return known
  const dead = new Set(view.others.filter(({ isAlive }) => !isAlive).map(({ subnet }) => networkOf(subnet)))
  const addresses = view.pods.map(({ address }) => address)
  const found = new Set(
    dead.size === 0 ? addresses : addresses.filter(address => !dead.has(networkOf(address))),
  )
  living.set(view, found)
  return found
}

/** `10.80.7` */
const networkOf = (address: string): string => address.slice(0, address.lastIndexOf('.'))

/**
 * Addresses of pods that get no new connections: they are to stop, have ended, or are on a dead node. Who is connecting to them gets another
 * pod with the next try. UDP has no end that would be seen.
 */
export const departuresOf = (before: NetworkView, after: NetworkView): readonly string[] => {
  // The view of a service stays the same object as long as nothing changes in it.
  const changedIn = (view: NetworkView, other: NetworkView): readonly ServiceView[] => {
    const same = new Set(other.services)
    return view.services.filter(service => !same.has(service))
  }
  const gone = livingOf(before).difference(livingOf(after))
  const leaving = servingOf(changedIn(before, after)).difference(servingOf(changedIn(after, before)))
  return [...gone.union(leaving)]
}

/** With more, all connections that wait begin anew. */
const SEPARATE_MAX = 16
const FORGET_UDP = 'conntrack -D -p udp --reply-src "$pod"'
const FORGET_WAITING = 'conntrack -D -p tcp --state SYN_SENT'

export const forgetConnections = async (run: RunProgram, pods: readonly string[]): Promise<void> => {
  if (pods.length === 0) return
  const script =
    pods.length > SEPARATE_MAX
      ? `${FORGET_WAITING}; for pod; do ${FORGET_UDP}; done`
      : `for pod; do ${FORGET_WAITING} --reply-src "$pod"; ${FORGET_UDP}; done`
  // All in one process of this program, because each takes it 10 ms to begin. They fail when there are no connections.
  await run('sh', ['-c', `{ ${script}; } >/dev/null 2>&1`, 'sh', ...pods]).catch(() => undefined)
}

/**
 * A pod that leaves still answers. A connection that it has just taken must not be forgotten: what the client sends next would reach another
 * pod, which knows nothing of it. Clients that get no answer try again after a second.
 */
const ANSWERED_MS = 300

/** Forgets connections beside other work: a busy machine takes long, and its rules must not wait for it. */
export const createForgetting = (
  run: RunProgram,
  clock: Pick<Clock, 'after'>,
): ((pods: readonly string[]) => Promise<void>) => {
  const due = new Set<string>()
  let isRunning = false
  return async pods => {
    for (const pod of pods) due.add(pod)
    if (isRunning) return
    isRunning = true
    while (due.size > 0) {
      const next = [...due]
      due.clear()
      await new Promise<void>(done => void clock.after(ANSWERED_MS, done))
      await forgetConnections(run, next)
    }
    isRunning = false
  }
}
