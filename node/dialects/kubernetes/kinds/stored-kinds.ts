/** Lists the kinds that are stored as plain documents: the networking kinds, Lease and PriorityClass. */
import type { JsonMap } from '../../../api/manifests/json.ts'
import { AGE, NAME } from '../core/columns.ts'
import { type KindFactory, kindNames } from '../core/kind.ts'
import { type BuiltIn, withBuiltIn } from '../stored/built-in.ts'
import { type StoredKind, storedKind } from '../stored/stored-kind.ts'
import { withNodeLeases } from './cluster/nodes/leases.ts'
import { NETWORKING_KINDS } from './networking/kinds.ts'

const LEASES: StoredKind = {
  ...kindNames('coordination.k8s.io/v1', 'Lease'),
  columns: [
    { name: 'Holder', cell: ({ spec }) => String((spec as JsonMap | undefined)?.holderIdentity ?? '') },
  ],
}

const PRIORITY_CLASSES: StoredKind = {
  ...kindNames('scheduling.k8s.io/v1', 'PriorityClass', { shortNames: ['pc'], isNamespaced: false }),
  columns: [
    NAME,
    { name: 'Value', type: 'integer', cell: ({ value }) => Number(value) },
    { name: 'Global-Default', type: 'boolean', cell: ({ globalDefault }) => globalDefault === true },
    AGE,
    { name: 'PreemptionPolicy', cell: ({ preemptionPolicy }) => String(preemptionPolicy) },
  ],
  withDefaults: document => ({ preemptionPolicy: 'PreemptLowerPriority', ...document }),
}

/** The built-in priority classes, whose values are above the maximum for user-defined classes. */
const SYSTEM_CLASSES: readonly BuiltIn[] = [
  ['system-cluster-critical', 2_000_000_000, 'pods that the cluster cannot do without'],
  ['system-node-critical', 2_000_001_000, 'pods that their node cannot do without'],
].map(([name, value, purpose]) => ({
  metadata: { name: String(name) },
  value: value!,
  preemptionPolicy: 'PreemptLowerPriority',
  description: `For ${purpose}.`,
}))

export const storedKinds: KindFactory = deps => [
  ...NETWORKING_KINDS.map(kind => storedKind(deps, kind)),
  withNodeLeases(deps, storedKind(deps, LEASES)),
  withBuiltIn(deps, storedKind(deps, PRIORITY_CLASSES), () => SYSTEM_CLASSES),
]
