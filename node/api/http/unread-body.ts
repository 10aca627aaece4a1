/** Drains a small request body that no route has read, before the reply is sent. */
import type { Clock } from '../../async/clock.ts'
import type { ClientConnection } from './client-connection.ts'

const BYTES_MAX = 64 * 1024
/**
 * A small body follows its head immediately. The wait is bounded because the size of a chunked body, such as a build
 * context, is unknown.
 */
const WAIT_MS = 300

/**
 * Without draining, the connection would close with the reply. A client that is still writing, such as the Docker CLI,
 * would then report a broken pipe instead of the response. Large bodies are rejected without waiting for them.
 */
export const drainBody = async (
  { message, body, isReusable }: ClientConnection,
  clock: Clock,
): Promise<void> => {
  const { lengthBytes } = body
  const isBeingSent = message.headers.expect === undefined && message.headers.upgrade === undefined
  const isChunked = message.headers['transfer-encoding'] !== undefined
  const isSmall = lengthBytes === null ? isChunked : lengthBytes <= BYTES_MAX
  if (isReusable() || !isBeingSent || !isSmall) return
  await new Promise<void>(resolve => {
    const cancel = clock.after(WAIT_MS, resolve)
    const settle = (): void => {
      cancel()
      resolve()
    }
    message.once('end', settle)
    message.once('close', settle)
    message.resume()
  })
}
