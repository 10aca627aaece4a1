/** Takes in a small body that no route has read, before the reply is sent. */
import type { Clock } from '../../async/clock.ts'
import type { ClientConnection } from './client-connection.ts'

const BYTES_MAX = 64 * 1024
/** A body of this size follows its head at once. Nobody knows the size of one in chunks, such as the folder of an image that is built. */
const WAIT_MS = 300

/**
 * Otherwise the connection would be closed with the reply. A client that is still writing then reports a broken pipe, and not the answer:
 * Docker's clients do. Large bodies are refused before they are sent.
 */
export const drainBody = async (
  { message, body, isReusable }: ClientConnection,
  clock: Clock,
): Promise<void> => {
  const { lengthBytes } = body
  const isOnItsWay = message.headers.expect === undefined && message.headers.upgrade === undefined
  const isInChunks = message.headers['transfer-encoding'] !== undefined
  const isSmall = lengthBytes === null ? isInChunks : lengthBytes <= BYTES_MAX
  if (isReusable() || !isOnItsWay || !isSmall) return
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
