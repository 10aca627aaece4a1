/** Lists the current backends of a Service, ready or not, grouped by their set of ports. */
import {
  isEnded,
  isServing,
  type Pod,
  podsOfWorkload,
  resolvePorts,
  type ServiceView,
  type State,
  selectedPods,
} from '../../../../../../scheduler/index.ts'
import type { ServiceRow } from '../rows.ts'

export type BackendPort = { readonly name?: string; readonly port: number; readonly protocol: string }

export type Backend = {
  readonly address: string
  /** Null for an address outside the cluster. */
  readonly pod: Pod | null
  readonly isReady: boolean
}

export type BackendGroup = { readonly ports: readonly BackendPort[]; readonly backends: readonly Backend[] }

const podsOf = (state: State, { name, spec, workload }: ServiceRow): readonly Pod[] => {
  const isLive = (pod: Pod): boolean => !isEnded(pod.state)
  if (workload !== null) return podsOfWorkload(state, name).filter(isLive)
  return selectedPods(state, { type: 'service', ...spec, name }, isLive)
}

/** Returns the groups in the order of their pods. `pods` defaults to all pods that the Service selects. */
export const backendGroups = (
  state: State,
  row: ServiceRow,
  pods: readonly Pod[] = podsOf(state, row),
): readonly BackendGroup[] => {
  const { ports, members } = resolvePorts(state, { ...row.spec, name: row.name }, pods)
  const serves = isServing(state, row.spec)
  const groups = new Map<string, { ports: readonly BackendPort[]; backends: Backend[] }>()
  const add = (found: readonly BackendPort[], backend: Backend): void => {
    const key = JSON.stringify(found)
    const group = groups.get(key) ?? { ports: found, backends: [] }
    groups.set(key, group)
    group.backends.push(backend)
  }
  for (const member of members) {
    const pod = pods.find(({ id }) => id === member.pod)!
    const found = portsAt(ports, each => each.pod === pod.id)
    const address = found.address ?? member.address
    if (address !== null && (ports.length === 0 || found.ports.length > 0))
      add(found.ports, { address, pod, isReady: serves(pod) })
  }
  const outside = ports.flatMap(({ endpoints }) =>
    endpoints.flatMap(({ pod, host }) => (pod === null && host !== null ? [host.address] : [])),
  )
  for (const address of new Set(outside)) {
    const found = portsAt(ports, ({ pod, host }) => pod === null && host?.address === address)
    add(found.ports, { address, pod: null, isReady: true })
  }
  return [...groups.values()]
}

type Endpoint = ServiceView['ports'][number]['endpoints'][number]

const portsAt = (
  ports: ServiceView['ports'],
  matches: (endpoint: Endpoint) => boolean,
): { readonly address: string | null; readonly ports: readonly BackendPort[] } => {
  let address: string | null = null
  const found = ports.flatMap(({ name, protocol, endpoints }): readonly BackendPort[] => {
    const endpoint = endpoints.find(matches)
    const target = endpoint?.own ?? endpoint?.host
    if (!target) return []
    address ??= target.address
    return [{ ...(name === '' ? {} : { name }), port: target.port, protocol: protocol.toUpperCase() }]
  })
  return { address, ports: found }
}
