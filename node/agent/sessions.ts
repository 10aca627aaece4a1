/** Sessions with the containers of this node: which container is meant, and whether it runs. */
import { hasHostCommands, isEnded, type Pod, type PodId, type State } from '../../scheduler/index.ts'
import { createNotifier } from '../async/stream.ts'
import { Failure, failureOf } from '../diagnostics/errors.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Frame, Session, SessionRequest } from '../runtime/session.ts'
import { keyOf, podNameOf } from './assignments/assignments.ts'

export type SessionSource = {
  readonly runtime: Pick<Runtime, 'open'>
  readonly state: () => State
  /** Resolves when the state has all that was written before, or when that cannot be known now. */
  readonly catchUp: () => Promise<void>
  /** Calls after each change of the state. The returned function unsubscribes. */
  subscribe(listener: () => void): () => void
}

/** With containers of this node. Each may hold a process, a terminal and some buffers. */
export const SESSIONS_MAX = 256

const NEEDS_RUNNING: ReadonlySet<SessionRequest['type']> = new Set([
  'exec',
  'debug',
  'port-forward',
  'processes',
  'signal',
  'pause',
  'unpause',
])

type Open = (request: SessionRequest, options: { readonly signal: AbortSignal }) => Promise<Session>

/**
 * Throws E_NOT_FOUND for a pod or container that does not exist, E_CONFLICT for one that does not run now, E_BUSY when
 * SESSIONS_MAX are open.
 */
export const createLocalSessions = (source: SessionSource): Open =>
  withLimit(async (request, options) => {
    const { runtime, state, catchUp } = source
    // The node that asks may have heard of it first.
    if (!state().pods.has(request.pod)) await catchUp()
    if (request.type === 'attach' && request.fromStart) await untilBegun(source, request, options.signal)
    const { cluster, pods } = state()
    const pod = pods.get(request.pod)
    if (pod === undefined || cluster === null) throw unknownPod(request.pod)
    const container = containerOf(pod, request.container)
    // Its output and files may still be there: only the runtime knows.
    const isTooLate = isEnded(pod.state) && NEEDS_RUNNING.has(request.type)
    if (isTooLate) throw hasEnded(pod)
    return runtime.open(keyOf(cluster.id, pod, container), asHeard(pod, request), options).catch(thrown => {
      const { code, facts } = failureOf(thrown)
      // A missing file says nothing of the container.
      throw isEnded(pod.state) && code === 'E_NOT_FOUND' && !('path' in facts) ? hasEnded(pod) : thrown
    })
  })

/**
 * A client that runs a command needs its output, even if the command exits at once and its container is then removed. So the client attaches
 * while the container starts.
 */
const untilBegun = async (
  { state, subscribe }: SessionSource,
  { pod: id, container }: SessionRequest,
  signal: AbortSignal,
): Promise<void> => {
  const isAwaited = (): boolean => {
    const { pods, workloads } = state()
    const pod = pods.get(id)
    if (pod === undefined || isEnded(pod.state) || signal.aborted) return false
    if (workloads.get(pod.workload)?.spec.pod.keepContainers !== true) return false
    const status = pod.containers.find(({ name }) => container === null || name === container)
    return status === undefined || status.state === 'waiting'
  }
  if (!isAwaited()) return
  const notifier = createNotifier()
  const unsubscribe = subscribe(notifier.notify)
  signal.addEventListener('abort', notifier.notify)
  try {
    for (let notified = notifier.next(); isAwaited(); notified = notifier.next()) await notified
  } finally {
    unsubscribe()
    signal.removeEventListener('abort', notifier.notify)
  }
}

/** In the network of the machine, a process listens on the port that was reserved for it, whichever its workload declares. */
const asHeard = (pod: Pod, request: SessionRequest): SessionRequest => {
  if (!hasHostCommands(pod) || pod.address !== undefined || request.type !== 'port-forward') return request
  const port = pod.ports.find(({ container }) => container === request.port)?.host
  return { ...request, port: port ?? request.port }
}

/** A session counts until its last frame is read, or it is closed. */
const withLimit = (open: Open): Open => {
  const present = new Set<object>()
  return async (request, { signal }) => {
    if (present.size >= SESSIONS_MAX) throw tooMany()
    const ticket = {}
    const release = (): void => {
      present.delete(ticket)
      signal.removeEventListener('abort', release)
    }
    present.add(ticket)
    signal.addEventListener('abort', release)
    const session = await open(request, { signal }).catch(thrown => {
      release()
      throw thrown
    })
    async function* frames(): AsyncGenerator<Frame> {
      try {
        yield* session.frames
      } finally {
        release()
      }
    }
    return {
      frames: frames(),
      write: session.write,
      close() {
        release()
        session.close()
      },
    }
  }
}

const containerOf = (pod: Pod, wanted: string | null): string => {
  const names = pod.containers.map(({ name }) => name)
  const [first] = names
  if (first === undefined) throw notStarted(pod)
  if (wanted === null || names.includes(wanted)) return wanted ?? first
  throw new Failure(
    'E_NOT_FOUND',
    { message: `${podNameOf(pod)} has no container ${wanted}`, try: `one of ${names.join(', ')}` },
    { facts: { pod: pod.id, container: wanted } },
  )
}

const tooMany = (): Failure =>
  new Failure(
    'E_BUSY',
    {
      message: `${SESSIONS_MAX} sessions with containers of this node are open already`,
      try: 'close some, such as shells that nobody needs',
    },
    { facts: { sessionsMax: SESSIONS_MAX } },
  )

const unknownPod = (pod: PodId): Failure =>
  new Failure('E_NOT_FOUND', { message: `there is no pod ${pod}`, try: 'tutti ps' }, { facts: { pod } })

const notStarted = (pod: Pod): Failure =>
  new Failure(
    'E_CONFLICT',
    {
      message: `${podNameOf(pod)} has not started yet`,
      why: pod.reason ?? `its state is ${pod.state}`,
      try: `tutti explain ${podNameOf(pod)}`,
    },
    { facts: { pod: pod.id, state: pod.state } },
  )

const hasEnded = (pod: Pod): Failure =>
  new Failure(
    'E_CONFLICT',
    {
      message: `${podNameOf(pod)} has ended`,
      why: pod.reason ?? `its state is ${pod.state}`,
      try: `tutti logs ${podNameOf(pod)}`,
    },
    { facts: { pod: pod.id, state: pod.state } },
  )
