/**
 * Opens sessions (exec, attach, port forwarding, file copy and others) with this node's containers. Resolves the target
 * container and checks that it is running.
 */
import { hasHostCommands, isEnded, type Pod, type PodId, type State } from '../../scheduler/index.ts'
import { createNotifier } from '../async/stream.ts'
import { Failure, failureOf } from '../diagnostics/errors.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Frame, Session, SessionRequest } from '../runtime/session.ts'
import { keyOf, podNameOf } from './assignments/assignments.ts'

export type SessionSource = {
  readonly runtime: Pick<Runtime, 'open'>
  readonly state: () => State
  /**
   * A best-effort read barrier. Resolves when the local state includes all earlier writes, or when that cannot be
   * confirmed now.
   */
  readonly catchUp: () => Promise<void>
  /** Calls the listener after each state change. The returned function unsubscribes. */
  subscribe(listener: () => void): () => void
}

/** The limit of concurrent sessions per node. Each may hold a process, a terminal and some buffers. */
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
 * The returned function throws E_NOT_FOUND if the pod or container does not exist, E_CONFLICT if it is not running, and
 * E_BUSY if SESSIONS_MAX sessions are open.
 */
export const createLocalSessions = (source: SessionSource): Open =>
  withLimit(async (request, options) => {
    const { runtime, state, catchUp } = source
    // The requesting node may have learned of the pod before this node.
    if (!state().pods.has(request.pod)) await catchUp()
    if (request.type === 'attach' && request.fromStart) await waitForStart(source, request, options.signal)
    const { cluster, pods } = state()
    const pod = pods.get(request.pod)
    if (pod === undefined || cluster === null) throw unknownPod(request.pod)
    const container = containerOf(pod, request.container)
    // A terminated pod's output and files may still exist, so other request types go to the runtime.
    const isTooLate = isEnded(pod.state) && NEEDS_RUNNING.has(request.type)
    if (isTooLate) throw hasEnded(pod)
    return runtime
      .open(keyOf(cluster.id, pod, container), withHostPort(pod, request), options)
      .catch(thrown => {
        const { code, facts } = failureOf(thrown)
        // An error about a missing file does not mean that the container is gone.
        throw isEnded(pod.state) && code === 'E_NOT_FOUND' && !('path' in facts) ? hasEnded(pod) : thrown
      })
  })

/**
 * Waits until a retained container has started. A client attaches while the container starts, so that it gets the
 * output even if the command exits at once and its container is removed.
 */
const waitForStart = async (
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

/**
 * Maps a forwarded port to the host port. A process on the host network listens on its reserved port, whichever port
 * its workload declares.
 */
const withHostPort = (pod: Pod, request: SessionRequest): SessionRequest => {
  if (!hasHostCommands(pod) || pod.address !== undefined || request.type !== 'port-forward') return request
  const port = pod.ports.find(({ container }) => container === request.port)?.host
  return { ...request, port: port ?? request.port }
}

/** Enforces SESSIONS_MAX. A session counts until its last frame is read or it is closed. */
const withLimit = (open: Open): Open => {
  const active = new Set<object>()
  return async (request, { signal }) => {
    if (active.size >= SESSIONS_MAX) throw tooMany()
    const ticket = {}
    const release = (): void => {
      active.delete(ticket)
      signal.removeEventListener('abort', release)
    }
    active.add(ticket)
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

const containerOf = (pod: Pod, requested: string | null): string => {
  const names = pod.containers.map(({ name }) => name)
  const [first] = names
  if (first === undefined) throw notStarted(pod)
  if (requested === null || names.includes(requested)) return requested ?? first
  throw new Failure(
    'E_NOT_FOUND',
    { message: `${podNameOf(pod)} has no container ${requested}`, try: `one of ${names.join(', ')}` },
    { facts: { pod: pod.id, container: requested } },
  )
}

const tooMany = (): Failure =>
  new Failure(
    'E_BUSY',
    {
      message: `this node already has ${SESSIONS_MAX} open container sessions`,
      try: 'close unused sessions, such as idle shells',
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
