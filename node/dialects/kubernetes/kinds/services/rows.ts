/** The rows of the state that clients see as Services. */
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
  /** With its namespace. */
  readonly name: string
  readonly spec: ServiceSpec & Partial<Service>
  readonly assigned: AssignedService | undefined
  readonly labels: Labels
  readonly meta: Meta
  /** It belongs to this workload, which has ports for it. Null: a client has created it. */
  readonly workload: Workload | null
  /** The cluster has it always, and clients can't change it. */
  readonly isFixed?: true
}

/** Null: it is something else. */
export const serviceOfObject = (meta: ClusterObject): ServiceRow | null => {
  const { spec, assigned } = meta
  if (spec.type !== 'service') return null
  return { name: spec.name, spec, assigned, labels: spec.labels ?? {}, meta, workload: null }
}

const ofObject = ({ objects }: State, name: string): ServiceRow | null => {
  const meta = objects.get(`service/${name}`)
  return meta === undefined ? null : serviceOfObject(meta)
}

/** Null: it opens no port. A client of Kubernetes makes Services itself where it wants one. */
export const serviceOfWorkload = (workload: Workload): ServiceRow | null => {
  const { name, service, labels = {} } = workload.spec
  if (!service?.ports?.length) return null
  return { name, spec: service, assigned: workload.assigned, labels, meta: workload, workload }
}

const API_SERVICE = 'kubernetes'
const API_PORT = 443

/** By which pods reach the API of their node. Null: no pod has an address of its own, so none could. */
const apiService = ({ cluster, nodes }: State): ServiceRow | null => {
  if (!cluster?.network) return null
  if (![...nodes.values()].some(({ network }) => network?.pods === 'addresses')) return null
  const address = apiAddressOf(cluster.network)
  const { createdAtMs } = cluster
  return {
    name: API_SERVICE,
    spec: {
      ports: [{ name: 'https', port: API_PORT, targetPort: API_PORT, protocol: 'tcp' }],
      // Each node serves it at the same address.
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

/** `namespace` null: of all. */
export const allServices = (state: State, namespace: string | null): readonly ServiceRow[] => {
  const rows: ServiceRow[] = []
  for (const object of SERVICE_KIND.list(state)) {
    const row = serviceOfObject(object)
    if (row !== null) rows.push(row)
  }
  for (const workload of state.workloads.values()) {
    const row = serviceOfWorkload(workload)
    if (row !== null && !state.objects.has(`service/${row.name}`)) rows.push(row)
  }
  const api = rows.some(({ name }) => name === API_SERVICE) ? null : apiService(state)
  if (api !== null) rows.push(api)
  return rows.filter(({ name }) => namespace === null || namespaceOf(name) === namespace)
}
