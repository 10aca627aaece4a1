/** What nodes send each other in a session. */
import type { PodId } from '../../scheduler/index.ts'
import type { FailureMessage } from '../diagnostics/errors.ts'
import type { Frame, SessionRequest } from '../runtime/session.ts'
import {
  bytes,
  count,
  fields,
  flag,
  list,
  messages,
  only,
  orNull,
  readAs,
  type Shape,
  table,
  text,
} from './shape.ts'

export type SessionMessage =
  | Frame
  /** Comes first from the node of the container: the session is open. */
  | { readonly type: 'open' }
  /** Sent while there is nothing else to send, so that a dead node is noticed. */
  | { readonly type: 'beat' }
  /** Ends the session in place of `exit`. */
  | { readonly type: 'failure'; readonly failure: FailureMessage }

const stream = only('stdin', 'stdout', 'stderr')

const MESSAGES = {
  open: fields({}),
  beat: fields({}),
  data: fields({ stream, bytes }),
  end: fields({ stream }),
  resize: fields({ columns: count, rows: count }),
  exit: fields({ code: orNull(count) }),
  failure: fields({ failure: value => value as FailureMessage }),
}

/** Null for a message of a kind that this version does not know: a newer node may send one. Throws E_INVALID when malformed. */
export const sessionMessageOf = (value: unknown): SessionMessage | null => {
  const { type } = readAs('session message', fields({ type: text }), value)
  return Object.hasOwn(MESSAGES, type) ? readAs('session message', messages(MESSAGES), value) : null
}

const target = { pod: text as Shape<PodId>, container: orNull(text) }
const command = { command: list(text), env: table(text), tty: flag }

const request = messages({
  exec: fields({ ...target, ...command }, { user: text, workingDir: text, privileged: only(true) }),
  debug: fields({ ...target, ...command, image: text }),
  attach: fields({ ...target, fromStart: flag }),
  'port-forward': fields({ ...target, port: count }),
  processes: fields({ ...target, psArgs: text }),
  signal: fields({ ...target, signal: text }),
  pause: fields(target),
  unpause: fields(target),
  archive: fields({ ...target, path: text }),
  extract: fields({ ...target, path: text }),
})

/** Throws E_INVALID. */
export const sessionRequestOf = (value: unknown): SessionRequest => readAs('session request', request, value)
