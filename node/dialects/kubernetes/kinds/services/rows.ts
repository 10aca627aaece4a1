/**
 * Finds the rows of the state that appear as Services: service objects, workloads with ports, and the built-in
 * `kubernetes` Service.
 */
import {
  type AssignedService,
  apiAddressOf,
  type ClusterObject,
  inNamespace,
  type Labels,
  type Meta,
  namespaceOf,
  SERVICE_KIND,
  type Service,
  type ServiceSpec,
  type State,
  type Workload,
} from '../../../../../scheduler/index.ts'
export type ServiceRow = {
  /** The name includes the namespace. */
  readonly name: string
  readonly spec: ServiceSpec & Partial<Service>
  readonly assigned: AssignedService | undefined
  readonly labels: Labels
  readonly meta: Meta
  /** The workload whose ports define the Service, or null for a standalone Service. */
  readonly workload: Workload | null
  /** Set for the built-in Service, which always exists and cannot be changed. */
  readonly isFixed?: true
}

/** Returns null if the row is not a service. */
export const serviceOfObject = (meta: ClusterObject): ServiceRow | null => {
  const { spec, assigned } = meta
  if (spec.type !== 'service') return null
  return { name: spec.name, spec, assigned, labels: spec.labels ?? {}, meta, workload: null }
}

const ofObject = ({ objects }: State, name: string): ServiceRow | null => {
  const meta = objects.get(`service/${name}`)
  return meta === undefined ? null : serviceOfObject(meta)
}

/**
 * Returns null if the workload has no service ports. Workloads from Kubernetes clients have none, because those clients
 * create Services separately.
 */
export const serviceOfWorkload = (workload: Workload): ServiceRow | null => {
  const { name, service, labels = {} } = workload.spec
  if (!service?.ports?.length) return null
  return { name, spec: service, assigned: workload.assigned, labels, meta: workload, workload }
}

const API_SERVICE = 'kubernetes'
const API_PORT = 443

/**
 * The `kubernetes` Service, through which pods reach the API on their own node. Null if no node gives its pods their
 * own addresses, because then no pod could reach the Service.
 */
const apiService = ({ cluster, nodes }: State): ServiceRow | null => {
  if (!cluster?.network) return null
  if (![...nodes.values()].some(({ network }) => network?.pods === 'addresses')) return null
  const address = apiAddressOf(cluster.network)
  const { createdAtMs } = cluster
  return {
    name: API_SERVICE,
    spec: {
      ports: [{ name: 'https', port: API_PORT, targetPort: API_PORT, protocol: 'tcp' }],
      // Every node serves the API at this same address.
      externalEndpoints: [{ name: 'https', address, port: API_PORT }],
    },
    assigned: { address },
    labels: { component: 'apiserver', provider: 'kubernetes' },
    meta: { createdIndex: 0, modifiedIndex: 1, createdAtMs, modifiedAtMs: createdAtMs },
    workload: null,
    isFixed: true,
  }
}

export const findService = (state: State, namespace: string, name: string): ServiceRow | null => {
  const whole = inNamespace(namespace, name)
  const workload = state.workloads.get(whole)
  const own = ofObject(state, whole) ?? (workload === undefined ? null : serviceOfWorkload(workload))
  return own ?? (whole === API_SERVICE ? apiService(state) : null)
}

/** `namespace` is null for all namespaces. */
export const allServices = (state: State, namespace: string | null): readonly ServiceRow[] => {
  const rows = SERVICE_KIND.list(state).flatMap(object => serviceOfObject(object) ?? [])
  for (const workload of state.workloads.values()) {
    const row = serviceOfWorkload(workload)
    if (row !== null && !state.objects.has(`service/${row.name}`)) rows.push(row)
  }
  const api = rows.some(({ name }) => name === API_SERVICE) ? null : apiService(state)
  if (api !== null) rows.push(api)
  return rows.filter(({ name }) => namespace === null || namespaceOf(name) === namespace)
}
