/**
 * Exec instances, from `exec/create` until some time after they exit. Each is held in memory by the node that created
 * it. Its ID encodes that node, so that other nodes can forward requests.
 */
import { createHash } from 'node:crypto'
import type { Duplex } from 'node:stream'
import type { Node, State } from '../../../../scheduler/index.ts'
import { openSessionFor, type SessionsDeps } from '../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../runtime/session.ts'
import type { Container } from '../model/containers.ts'
import { pipeSession, type StreamConfig, writeFailure } from '../protocol/hijack.ts'

/**
 * At this limit the oldest instances that are not running are evicted. Clients read the exit code right after the exit,
 * so they do not need old ones.
 */
const EXECS_MAX = 1_000
const NODE_DIGITS = 12
const RANDOM_DIGITS = 32

export type ExecRequest = Extract<SessionRequest, { type: 'exec' }>

type Exec = {
  readonly id: string
  /** The pod's workload, for authorizing namespace-scoped callers. */
  readonly workload: string
  readonly containerId: string
  readonly request: ExecRequest
  readonly streams: StreamConfig
}

/** The mutable state of an exec instance. */
export type Run = {
  session: Session | null
  isRunning: boolean
  exitCode: number | null
  /** The client's terminal size, stored in case it arrives before the session opens. */
  size: { readonly columns: number; readonly rows: number } | null
}

export type ExecEntry = { readonly exec: Exec; readonly run: Run }

type ExecTable = {
  /** Throws E_BUSY. */
  create(container: Container, request: ExecRequest, streams: StreamConfig): Exec
  get(id: string): ExecEntry | null
  /** Returns the node that holds the exec instance, or null if the ID matches no node. */
  findOwner(id: string, state: State): Node | null
}

const hash = (text: string, digits: number): string =>
  createHash('sha256').update(text).digest('hex').slice(0, digits)

export const createExecTable = (selfId: string, randomId: () => string): ExecTable => {
  const entries = new Map<string, ExecEntry>()
  return {
    create({ id: containerId, pod }, request, streams) {
      if (entries.size >= EXECS_MAX && [...entries.values()].every(({ run }) => run.isRunning))
        throw tooMany()
      const id = `${pod.id}${hash(selfId, NODE_DIGITS)}${hash(randomId(), RANDOM_DIGITS)}`
      const exec: Exec = { id, workload: pod.workload, containerId, request, streams }
      entries.set(id, { exec, run: { session: null, isRunning: false, exitCode: null, size: null } })
      for (const [oldest, { run }] of entries) {
        if (entries.size <= EXECS_MAX) break
        if (!run.isRunning) entries.delete(oldest)
      }
      return exec
    },
    get: id => entries.get(id) ?? null,
    findOwner(id, { nodes }) {
      const digits = id.slice(-RANDOM_DIGITS - NODE_DIGITS, -RANDOM_DIGITS)
      return [...nodes.values()].find(node => hash(node.id, NODE_DIGITS) === digits) ?? null
    },
  }
}

const tooMany = (): Failure =>
  new Failure('E_BUSY', {
    message: 'too many commands run through this node',
    why: `at most ${EXECS_MAX} may run at once`,
    try: 'another node, or stop some of them',
  })

/** Docker's exit code for a failure of the daemon, as opposed to one of the command. */
const SERVER_FAILED_CODE = 125

/** The client that is attached to the command. */
type Listener = { readonly connection: Duplex; readonly streams: StreamConfig }

/**
 * Runs until the command exits or the signal aborts. Never throws: errors go to the output stream, because the response
 * headers were already sent.
 */
export const runExec = async (
  deps: SessionsDeps,
  { exec, run }: ExecEntry,
  { caller, signal }: Pick<ApiRequest, 'caller' | 'signal'>,
  listener: Listener | null,
): Promise<void> => {
  try {
    const session = await openSessionFor(deps, { caller, signal }, exec.request)
    run.session = session
    if (run.size !== null) await session.write({ type: 'resize', ...run.size })
    run.exitCode =
      listener === null
        ? await waitForExit(session)
        : await pipeSession(session, listener.connection, listener.streams)
  } catch (thrown) {
    run.exitCode = SERVER_FAILED_CODE
    if (listener !== null) writeFailure(listener.connection, listener.streams, thrown)
  } finally {
    run.session = null
    run.isRunning = false
  }
}

/** Waits for a detached command to exit. */
const waitForExit = async (session: Session): Promise<number | null> => {
  await session.write({ type: 'end', stream: 'stdin' })
  for await (const frame of session.frames) if (frame.type === 'exit') return frame.code
  return null
}
