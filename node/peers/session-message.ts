/** The schemas of the messages that nodes exchange in an interactive session, such as exec or attach. */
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
  /** The first message from the container's node. It confirms that the session is open. */
  | { readonly type: 'open' }
  /** A heartbeat, sent while the session is idle, so that a dead node is detected. */
  | { readonly type: 'beat' }
  /** Ends the session with an error, instead of `exit`. */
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

/**
 * Returns null for an unknown message type, which a newer node may send. Throws E_INVALID if the message is malformed.
 */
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

/** Throws E_INVALID if the request is malformed. */
export const sessionRequestOf = (value: unknown): SessionRequest => readAs('session request', request, value)
