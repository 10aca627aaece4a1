/**
 * Deletes the conntrack entries of pods that no longer serve traffic. The kernel picks a backend only once per
 * connection, so stale entries would keep routing packets to those pods.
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

/**
 * Caches the addresses of pods on live nodes, because each view is compared twice: with the previous view and with the
 * next.
 */
const living = new WeakMap<NetworkView, ReadonlySet<string>>()

const livingOf = (view: NetworkView): ReadonlySet<string> => {
  const cached = living.get(view)
  if (cached !== undefined) return cached
  const dead = new Set(view.others.filter(({ isAlive }) => !isAlive).map(({ subnet }) => networkOf(subnet)))
  const addresses = view.pods.map(({ address }) => address)
  const found = new Set(
    dead.size === 0 ? addresses : addresses.filter(address => !dead.has(networkOf(address))),
  )
  living.set(view, found)
  return found
}

/** The /24 prefix of an address, such as `10.80.7`. */
const networkOf = (address: string): string => address.slice(0, address.lastIndexOf('.'))

/**
 * Returns the addresses of pods that must get no new connections, because they are stopping, have exited, or are on a
 * dead node. Once their conntrack entries are deleted, a client's next SYN reaches another pod. UDP flows are included,
 * because they have no visible end.
 */
export const findDeparted = (before: NetworkView, after: NetworkView): readonly string[] => {
  // An unchanged service keeps its object identity between views.
  const changedIn = (view: NetworkView, other: NetworkView): readonly ServiceView[] => {
    const same = new Set(other.services)
    return view.services.filter(service => !same.has(service))
  }
  const gone = livingOf(before).difference(livingOf(after))
  const leaving = servingOf(changedIn(before, after)).difference(servingOf(changedIn(after, before)))
  return [...gone.union(leaving)]
}

/** With more pods than this, all SYN_SENT entries are deleted at once instead of pod by pod. */
const PER_POD_MAX = 16
const DELETE_UDP = 'conntrack -D -p udp --reply-src "$pod"'
const DELETE_SYN_SENT = 'conntrack -D -p tcp --state SYN_SENT'

export const flushConntrack = async (run: RunProgram, pods: readonly string[]): Promise<void> => {
  if (pods.length === 0) return
  const script =
    pods.length > PER_POD_MAX
      ? `${DELETE_SYN_SENT}; for pod; do ${DELETE_UDP}; done`
      : `for pod; do ${DELETE_SYN_SENT} --reply-src "$pod"; ${DELETE_UDP}; done`
  // Uses a single shell, because each spawn costs the daemon 10 ms. `conntrack` fails if no entry matches, so errors
  // are ignored.
  await run('sh', ['-c', `{ ${script}; } >/dev/null 2>&1`, 'sh', ...pods]).catch(() => undefined)
}

/**
 * A stopping pod still accepts connections, and this delay lets handshakes in progress complete. If their entries were
 * deleted, the client's next packet would reach another pod that does not know the connection. Clients retransmit an
 * unanswered SYN after one second.
 */
const HANDSHAKE_MS = 300

/**
 * Returns a function that deletes conntrack entries in batches, in the background. Deletion is slow on a busy machine,
 * and rule updates must not wait for it.
 */
export const createFlusher = (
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
      await new Promise<void>(done => void clock.after(HANDSHAKE_MS, done))
      await flushConntrack(run, next)
    }
    isRunning = false
  }
}
