/** Connects one connection of a client with a port of a pod. */
import type { Pod } from '../../../../../../../scheduler/index.ts'
import { openSessionFor, type SessionsDeps } from '../../../../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../../../../api/requests/request.ts'
import { failureOf } from '../../../../../../diagnostics/errors.ts'
import type { Session } from '../../../../../../runtime/session.ts'

export type ClientEnd = {
  /** Ends when the client ends its side. */
  readonly bytes: AsyncIterable<Uint8Array>
  /** Resolves when the client can take more, or is gone. */
  write(bytes: Uint8Array): Promise<void>
}

/** Until the container has closed the connection. Null, or why there is none, in the original's words. */
export type ConnectPort = (port: number, client: ClientEnd) => Promise<string | null>

export const connectPort =
  (deps: SessionsDeps, request: ApiRequest, { id: pod, ports }: Pod, podName: string): ConnectPort =>
  async (port, client) => {
    // A declared port belongs to the container that declares it.
    const container = ports.find(each => each.container === port)?.owner ?? null
    try {
      const session = await openSessionFor(deps, request, { type: 'port-forward', pod, container, port })
      void passInput(session, client).catch(session.close)
      for await (const frame of session.frames) {
        if (frame.type === 'data') await client.write(frame.bytes)
        // Clients close the whole connection then.
        if (frame.type === 'end') break
      }
      session.close()
      return null
    } catch (thrown) {
      const { message, why } = failureOf(thrown)
      const text = `${message}${why === undefined ? '' : `: ${why}`}`
      return `error forwarding port ${port} to pod ${podName}: ${text}`
    }
  }

const passInput = async (session: Session, { bytes }: ClientEnd): Promise<void> => {
  for await (const part of bytes) await session.write({ type: 'data', stream: 'stdin', bytes: part })
  await session.write({ type: 'end', stream: 'stdin' })
}
