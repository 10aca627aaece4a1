/**
 * The resource metrics API (`metrics.k8s.io`): the current CPU and memory usage of pods and nodes, for `kubectl top`.
 */
import { namespaceOf } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { formatBytes, formatCpu, parseQuantity } from '../../../api/manifests/kubernetes-quantity.ts'
import { CLUSTER_OPERATOR, CLUSTER_VIEWER, OPERATOR, VIEWER } from '../../../api/operations/operation.ts'
import { NAME } from '../core/columns.ts'
import {
  apiVersionOf,
  type Column,
  type Kind,
  type KindFactory,
  type KindNames,
  kindNames,
} from '../core/kind.ts'
import type { KubernetesObject, Metadata } from '../core/object.ts'
import { timeOf } from '../core/row-metadata.ts'
import { labelsOfNode } from './cluster/nodes/view.ts'
import { podObject } from './pods/view/object.ts'
import { podViewOf } from './pods/view/pod-views.ts'

const API = 'metrics.k8s.io/v1beta1'
const PODS = kindNames(API, 'PodMetrics', { plural: 'pods' })
const NODES = kindNames(API, 'NodeMetrics', { plural: 'nodes', isNamespaced: false })

/** The reported sampling window. Measurements are at most about this old. */
const WINDOW = '1s'

type Use = { readonly cpuMillis: number | null; readonly memoryBytes: number | null }
type Usage = { readonly cpu?: string; readonly memory?: string }

/** Omits the values that are unknown. */
const usageOf = ({ cpuMillis, memoryBytes }: Use): Usage => ({
  ...(cpuMillis === null ? {} : { cpu: formatCpu(Math.round(cpuMillis)) }),
  ...(memoryBytes === null ? {} : { memory: formatBytes(Math.ceil(memoryBytes / 1_024) * 1_024) }),
})

/** The usage of a node, or the sum over a pod's containers. Null if it is unknown. */
const sumOf = ({ usage, containers }: KubernetesObject, name: keyof Usage): number | null => {
  const parts = (containers ?? [{ usage }]) as unknown as readonly { readonly usage: Usage }[]
  const known = parts.map(part => parseQuantity(part.usage[name])).filter(amount => amount !== null)
  return known.length === 0 ? null : known.reduce((sum, amount) => sum + amount, 0)
}

const cellOf = (amount: number | null, text: (amount: number) => string): string =>
  amount === null ? '<unknown>' : text(amount)

const COLUMNS: readonly Column[] = [
  NAME,
  {
    name: 'Cpu',
    cell: object => cellOf(sumOf(object, 'cpu'), cores => formatCpu(Math.round(cores * 1_000))),
  },
  { name: 'Memory', cell: object => cellOf(sumOf(object, 'memory'), formatBytes) },
  { name: 'Window', cell: ({ window }) => String(window) },
]

/** Implements `list` and `get` over a fixed set of objects. */
const snapshotOf = (objects: readonly KubernetesObject[]): Pick<Kind, 'list' | 'get'> => {
  const isIn = ({ metadata }: KubernetesObject, namespace: string | null): boolean =>
    namespace === null || (metadata.namespace ?? '') === namespace
  return {
    list: (_state, namespace) => objects.filter(object => isIn(object, namespace)),
    get: (_state, namespace, name) =>
      objects.find(object => object.metadata.name === name && isIn(object, namespace)) ?? null,
  }
}

export const metricsKinds: KindFactory = ({ gateway, operations, clock }) => {
  const objectOf = (names: KindNames, metadata: Metadata, fields: JsonMap): KubernetesObject => ({
    apiVersion: apiVersionOf(names),
    kind: names.kind,
    metadata,
    timestamp: timeOf(clock.wallMs()),
    window: WINDOW,
    ...fields,
  })
  const nothing = { list: () => [], get: () => null, changes: () => [] }
  return [
    {
      ...PODS,
      ...nothing,
      access: { read: VIEWER, write: OPERATOR },
      columns: COLUMNS,
      async measure(request, namespace) {
        const pods = await operations.stats.pods.run(
          request,
          ({ workload }) => namespace === null || namespaceOf(workload) === namespace,
        )
        const state = gateway.state()
        const objects = pods.flatMap(({ pod, containers }) => {
          const known = containers.flatMap(({ name, use }) =>
            use === null ? [] : { name, usage: usageOf(use) },
          )
          const seen = known.length === 0 ? null : podViewOf(state, state.workloads.get(pod.workload), pod)
          if (seen === null) return []
          const { labels = {}, creationTimestamp } = podObject(state, seen).metadata
          const { name, namespace: own } = seen
          const metadata = { name, namespace: own, labels, creationTimestamp } as Metadata
          return objectOf(PODS, metadata, { containers: known })
        })
        return snapshotOf(objects)
      },
    },
    {
      ...NODES,
      ...nothing,
      access: { read: CLUSTER_VIEWER, write: CLUSTER_OPERATOR },
      columns: COLUMNS,
      async measure(request) {
        const nodes = await operations.stats.nodes.run(request, undefined)
        const objects = nodes.flatMap(({ node, machine }) => {
          const metadata = { name: node.name, labels: labelsOfNode(node) }
          return machine === null ? [] : objectOf(NODES, metadata, { usage: usageOf(machine) })
        })
        return snapshotOf(objects)
      },
    },
  ]
}
