/** What a pod asks for and does not get, where it depends on several fields. The table of fields has the others. */
import type { State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { mapsOf } from '../../validation/rules.ts'
import { priorityOfClass } from './priority-class.ts'

const nameWarnings = ({ dnsPolicy, dnsConfig }: JsonMap, path: string): readonly string[] => {
  const hasServers = mapsOf((dnsConfig ?? {}) as JsonMap, 'nameservers').length > 0
  if (dnsPolicy === 'Default')
    return [`${path}.dnsPolicy has no effect: pods find the names of the cluster, and through it all others`]
  return dnsPolicy !== 'None' && hasServers
    ? [`${path}.dnsConfig.nameservers take the place of the cluster's, whose names the pods do not find`]
    : []
}

/** `spec`: of the pod. `path`: where it is in the document. */
export const podWarnings = (
  state: Pick<State, 'objects'>,
  spec: JsonMap,
  path: string,
): readonly string[] => {
  const name = String(spec.priorityClassName ?? '')
  const isMissing = name !== '' && priorityOfClass(state, name) === null
  return [
    ...nameWarnings(spec, path),
    ...(isMissing ? [`${path}.priorityClassName has no effect: there is no PriorityClass "${name}"`] : []),
  ]
}
