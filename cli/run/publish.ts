/** Ports of `tutti run` and of compose files, which are open on every node. */
import { parsePort } from '../../node/api/manifests/quantities.ts'
import type { ApplyRequest, WriteResult } from '../../node/dialects/native/schema/api.ts'
import type { CommandContext } from '../command.ts'

/** A port as it stands in a file. */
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
/** In the form of a file. */
type Workload = Readonly<Record<string, unknown>>

/**
 * `8080:80` of a container becomes port 8080 of every node, and the pod gets any free port of its own node. `80` and `127.0.0.1:8080:80`
 * stay ports of the pod's node. The same workload when nothing changes.
 */
export const openOnEveryNode = <Given extends Workload>(workload: Given): Given | (Given & Workload) => {
  const pod = workload.pod as Pod
  const isOnHost = pod.hostNamespaces?.includes('network') === true
  const opened: string[] = []
  const containers = pod.containers.map(container => {
    if (container.ports === undefined) return container
    const ports = container.ports.map(port => {
      const text = openPortOf(port, isOnHost || !container.image)
      if (text === null) return port
      opened.push(text)
      return text.slice(text.indexOf(':') + 1)
    })
    return {
      ...container,
      ports: ports.filter((port, at) => typeof port !== 'string' || ports.indexOf(port) === at),
    }
  })
  if (opened.length === 0) return workload
  return { ...workload, pod: { ...pod, containers }, service: { ports: opened } }
}

/** `8080:80`, `53:5353/udp`; null: it stays a port of its node. `isOnHost`: with `8080:8080`, the program takes port 8080 itself. */
const openPortOf = (port: Port, isOnHost: boolean): string | null => {
  const parsed = typeof port === 'string' ? parsePort(port) : ({ ok: true, value: port } as const)
  if (!parsed.ok) return null
  const { container, host, protocol, hostAddress } = parsed.value
  if (host == null || hostAddress !== undefined || (isOnHost && container === host)) return null
  return `${host}:${container}${protocol === 'udp' ? '/udp' : ''}`
}

/** Applies the workload with its ports open on every node. */
export const applyOpen = (
  request: ApplyRequest,
  { client }: Pick<CommandContext, 'client'>,
): Promise<WriteResult> => client.apply({ ...request, spec: openOnEveryNode(request.spec as Workload) })
