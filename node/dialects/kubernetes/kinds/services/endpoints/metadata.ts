/** The metadata of derived Endpoints and EndpointSlices, and the reference to the pod behind an address. */
import { bareName, namespaceOf, type Pod, type State } from '../../../../../../scheduler/index.ts'
import { type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import type { KindNames } from '../../../core/kind.ts'
import type { Metadata } from '../../../core/object.ts'
import { uidOf, withOutput } from '../../../core/row-metadata.ts'
import { identityOf } from '../../pods/view/object.ts'
import { podViewOf } from '../../pods/view/pod-views.ts'
import type { ServiceRow } from '../rows.ts'

/**
 * Endpoints change with pods, nodes and workloads, whose rows may be deleted. So their resourceVersion is the index of
 * the whole state.
 */
export const endpointMetadata = (
  state: State,
  { name, meta }: ServiceRow,
  { plural }: Pick<KindNames, 'plural'>,
  own: Partial<Metadata>,
): Metadata => {
  const metadata = { name: bareName(name), namespace: namespaceOf(name), ...own }
  const part = `${plural}/${metadata.name}`
  return { ...withOutput(state, metadata, meta, part), resourceVersion: String(state.index) }
}

/** Returns the `targetRef` and `nodeName` of an endpoint. */
export const podReference = (state: State, pod: Pod | null): JsonMap => {
  if (pod === null) return {}
  const nodeName = state.nodes.get(pod.node)?.name
  const seen = podViewOf(state, state.workloads.get(pod.workload), pod)
  if (seen === null) return omitEmpty({ nodeName })
  const { row, part } = identityOf(seen)
  const { namespace, name } = seen
  return omitEmpty({ nodeName, targetRef: { kind: 'Pod', namespace, name, uid: uidOf(state, row, part) } })
}
