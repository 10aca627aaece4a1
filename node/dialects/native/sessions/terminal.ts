/** The route for a container terminal over WebSocket, because browsers cannot use the `tutti-session` upgrade. */
import type { Duplex } from 'node:stream'
import type { DialectDeps } from '../../../api/dialect.ts'
import { handshake } from '../../../api/http/websocket/handshake.ts'
import { splitPayload, type WebSocket } from '../../../api/http/websocket/socket.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import type { Route } from '../../../api/requests/route.ts'
import { failureOf } from '../../../diagnostics/errors.ts'
import type { Session } from '../../../runtime/session.ts'
import { route } from '../routes/endpoint.ts'
import { TERMINAL_PROTOCOL, type TerminalEnd, type TerminalSize } from '../schema/sessions.ts'
import { pickPod } from './exec.ts'

/** Runs bash if the image has it, otherwise sh. */
const SHELL = ['sh', '-c', 'command -v bash >/dev/null && exec bash; exec sh']
const SIZE_BYTES_MAX = 256

export const terminalRoutes = (deps: DialectDeps): readonly Route[] => [
  route('GET', '/terminal/:target', SESSION_ACCESS.exec, async (request, { target = '' }) => {
    const { accept } = await handshake(request, [TERMINAL_PROTOCOL])
    const command = request.parameters.command ?? SHELL
    const session = await openSessionFor(deps, request, {
      type: 'exec',
      pod: pickPod(deps, request, target).id,
      container: request.query.container ?? null,
      command,
      env: { TERM: 'xterm-256color' },
      tty: true,
    })
    return accept((socket, connection) => carry(session, socket, connection))
  }),
]

/**
 * Relays a session over a WebSocket. Binary messages are terminal input and output. Text messages are JSON: the window
 * size from the browser, and the session's result to the browser.
 */
const carry = async (session: Session, socket: WebSocket, connection: Duplex): Promise<void> => {
  void relayInput(socket, session)
    .catch(() => undefined)
    .then(() => session.close())
  connection.once('close', () => session.close())
  const end = (how: TerminalEnd) => socket.send(Buffer.from(JSON.stringify(how)), 'text')
  try {
    for await (const frame of session.frames) {
      if (frame.type === 'data') await socket.send(frame.bytes, 'binary')
      if (frame.type === 'exit') await end({ code: frame.code })
    }
  } catch (thrown) {
    await end({ code: null, error: failureOf(thrown).message })
  } finally {
    session.close()
    socket.close()
  }
}

const relayInput = async ({ messages }: WebSocket, session: Session): Promise<void> => {
  for await (const { bytes: message, isText } of messages) {
    if (!isText) {
      for (const bytes of splitPayload(message)) await session.write({ type: 'data', stream: 'stdin', bytes })
      continue
    }
    const size = parseSize(message.toString('utf8', 0, SIZE_BYTES_MAX))
    if (size !== null) await session.write({ type: 'resize', ...size })
  }
}

/** Returns null if the message is not a valid window size. */
const parseSize = (text: string): TerminalSize | null => {
  try {
    const { columns, rows } = JSON.parse(text) as Partial<TerminalSize>
    const isSize = (value: unknown): value is number => Number.isInteger(value) && (value as number) > 0
    return isSize(columns) && isSize(rows) && columns < 65_536 && rows < 65_536 ? { columns, rows } : null
  } catch {
    return null
  }
}
