/** Publishes the ports of `tutti run` and of Compose files on every node, like Swarm's routing mesh. */
import { parsePort } from '../../node/api/manifests/quantities.ts'
import type { ApplyRequest, WriteResult } from '../../node/dialects/native/schema/api.ts'
import type { CommandContext } from '../command.ts'

/** A port in the format of a workload file. */
type Port =
  | string
  | {
      readonly container: number
      readonly host?: number
      readonly protocol?: string
      readonly hostAddress?: string
    }
type Container = { readonly image?: string | null; readonly ports?: readonly Port[] }
type Pod = {
  readonly containers: readonly Container[]
  readonly hostNamespaces?: readonly string[]
}
/** A workload in the format of a workload file. */
type Workload = Readonly<Record<string, unknown>>

/**
 * Turns a container's `8080:80` into port 8080 on every node, and gives the pod any free port on its own node. `80` and
 * `127.0.0.1:8080:80` remain ports of the pod's node. Returns the same object if nothing changes.
 */
export const openOnEveryNode = <Given extends Workload>(workload: Given): Given | (Given & Workload) => {
  const pod = workload.pod as Pod
  const isOnHost = pod.hostNamespaces?.includes('network') === true
  const published: string[] = []
  const containers = pod.containers.map(container => {
    if (container.ports === undefined) return container
    const ports = container.ports.map(port => {
      const text = toServicePort(port, isOnHost || !container.image)
      if (text === null) return port
      published.push(text)
      return text.slice(text.indexOf(':') + 1)
    })
    return {
      ...container,
      ports: ports.filter((port, at) => typeof port !== 'string' || ports.indexOf(port) === at),
    }
  })
  if (published.length === 0) return workload
  return { ...workload, pod: { ...pod, containers }, service: { ports: published } }
}

/**
 * Formats a service port: `8080:80`, `53:5353/udp`. Null if the port remains local to its node. If `isOnHost` is set,
 * `8080:8080` remains local, because the process binds port 8080 itself.
 */
const toServicePort = (port: Port, isOnHost: boolean): string | null => {
  const parsed = typeof port === 'string' ? parsePort(port) : ({ ok: true, value: port } as const)
  if (!parsed.ok) return null
  const { container, host, protocol, hostAddress } = parsed.value
  if (host == null || hostAddress !== undefined || (isOnHost && container === host)) return null
  return `${host}:${container}${protocol === 'udp' ? '/udp' : ''}`
}

/** Applies the workload with its ports published on every node. */
export const applyOpen = (
  request: ApplyRequest,
  { client }: Pick<CommandContext, 'client'>,
): Promise<WriteResult> => client.apply({ ...request, spec: openOnEveryNode(request.spec as Workload) })
