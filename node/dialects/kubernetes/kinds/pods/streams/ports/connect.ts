/** Relays one port-forwarded connection between a client and a pod's port. */
import type { Pod } from '../../../../../../../scheduler/index.ts'
import { openSessionFor, type SessionsDeps } from '../../../../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../../../../api/requests/request.ts'
import { failureOf } from '../../../../../../diagnostics/errors.ts'
import type { Session } from '../../../../../../runtime/session.ts'

export type ClientEnd = {
  /** Ends when the client half-closes the connection. */
  readonly bytes: AsyncIterable<Uint8Array>
  /** Backpressure: resolves when the client can accept more data, or has disconnected. */
  write(bytes: Uint8Array): Promise<void>
}

/** Resolves when the container closes the connection: with null, or with an error message in the kubelet's format. */
export type ConnectPort = (port: number, client: ClientEnd) => Promise<string | null>

export const connectPort =
  (deps: SessionsDeps, request: ApiRequest, { id: pod, ports }: Pod, podName: string): ConnectPort =>
  async (port, client) => {
    // Connect to the container that declares the port, if any does.
    const container = ports.find(each => each.container === port)?.owner ?? null
    try {
      const session = await openSessionFor(deps, request, { type: 'port-forward', pod, container, port })
      void passInput(session, client).catch(session.close)
      for await (const frame of session.frames) {
        if (frame.type === 'data') await client.write(frame.bytes)
        // Clients close both directions on EOF from the container.
        if (frame.type === 'end') break
      }
      session.close()
      return null
    } catch (thrown) {
      const { message, why } = failureOf(thrown)
      return `error forwarding port ${port} to pod ${podName}: ${message}${why === undefined ? '' : `: ${why}`}`
    }
  }

const passInput = async (session: Session, { bytes }: ClientEnd): Promise<void> => {
  for await (const part of bytes) await session.write({ type: 'data', stream: 'stdin', bytes: part })
  await session.write({ type: 'end', stream: 'stdin' })
}
