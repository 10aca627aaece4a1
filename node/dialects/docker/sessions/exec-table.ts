/**
 * The commands that clients have asked for, from `exec/create` until some time after their end. The node that was asked
 * keeps each one; its id names that node, so that any other one finds it.
 */
import { createHash } from 'node:crypto'
import type { Duplex } from 'node:stream'
import type { Node, State } from '../../../../scheduler/index.ts'
import { openSessionFor, type SessionsDeps } from '../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../runtime/session.ts'
import type { Container } from '../containers/containers.ts'
import { type Conversation, converse, tellFailure } from './converse.ts'

/** The oldest that do not run are forgotten first: clients ask for the exit code right after the end. */
const EXECS_MAX = 1_000
const NODE_DIGITS = 12
const RANDOM_DIGITS = 32

export type ExecRequest = Extract<SessionRequest, { type: 'exec' }>

type Exec = {
  readonly id: string
  /** Its pod's, for those who are bound to a namespace. */
  readonly workload: string
  readonly containerId: string
  readonly request: ExecRequest
  readonly shape: Conversation
}

/** What becomes of a command. */
export type Run = {
  session: Session | null
  isRunning: boolean
  exitCode: number | null
  /** The size of the client's window, if it arrives before the session is open. */
  size: { readonly columns: number; readonly rows: number } | null
}

export type ExecEntry = { readonly exec: Exec; readonly run: Run }

type ExecTable = {
  /** Throws E_BUSY. */
  create(container: Container, request: ExecRequest, shape: Conversation): Exec
  get(id: string): ExecEntry | null
  /** The node that keeps a command, by its id; null when that one is unknown. */
  keeperOf(id: string, state: State): Node | null
}

const hash = (text: string, digits: number): string =>
  createHash('sha256').update(text).digest('hex').slice(0, digits)

export const createExecTable = (selfId: string, randomId: () => string): ExecTable => {
  const entries = new Map<string, ExecEntry>()
  return {
    create({ id: containerId, pod }, request, shape) {
      if (entries.size >= EXECS_MAX && [...entries.values()].every(({ run }) => run.isRunning))
        throw tooMany()
      const id = `${pod.id}${hash(selfId, NODE_DIGITS)}${hash(randomId(), RANDOM_DIGITS)}`
      const exec: Exec = { id, workload: pod.workload, containerId, request, shape }
      entries.set(id, { exec, run: { session: null, isRunning: false, exitCode: null, size: null } })
      for (const [oldest, { run }] of entries) {
        if (entries.size <= EXECS_MAX) break
        if (!run.isRunning) entries.delete(oldest)
      }
      return exec
    },
    get: id => entries.get(id) ?? null,
    keeperOf(id, { nodes }) {
      const digits = id.slice(-RANDOM_DIGITS - NODE_DIGITS, -RANDOM_DIGITS)
      return [...nodes.values()].find(node => hash(node.id, NODE_DIGITS) === digits) ?? null
    },
  }
}

const tooMany = (): Failure =>
  new Failure('E_BUSY', {
    message: 'too many commands run through this node',
    why: `at most ${EXECS_MAX} may run at once`,
    try: 'ask another node, or end some of them',
  })

/** Docker's code for a failure of its own, as opposed to one of the command. */
const SERVER_FAILED_CODE = 125

/** The client that listens to a command. */
type Listener = { readonly connection: Duplex; readonly shape: Conversation }

/** Until the command has ended, or the signal aborts. Never throws: what goes wrong is part of the output, for the head of the reply has left. */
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
        ? await outlast(session)
        : await converse(session, listener.connection, listener.shape)
  } catch (thrown) {
    run.exitCode = SERVER_FAILED_CODE
    if (listener !== null) tellFailure(listener.connection, listener.shape, thrown)
  } finally {
    run.session = null
    run.isRunning = false
  }
}

/** Waits for the end of a command without a connected client. */
const outlast = async (session: Session): Promise<number | null> => {
  await session.write({ type: 'end', stream: 'stdin' })
  for await (const frame of session.frames) if (frame.type === 'exit') return frame.code
  return null
}
