/**
 * Warnings about a pod spec that depend on several fields or on cluster state. Single-field warnings are in
 * template-fields.ts.
 */
import type { State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { mapsOf } from '../../validation/rules.ts'
import { priorityOfClass } from './priority-class.ts'

const dnsWarnings = ({ dnsPolicy, dnsConfig }: JsonMap, path: string): readonly string[] => {
  const hasServers = mapsOf((dnsConfig ?? {}) as JsonMap, 'nameservers').length > 0
  if (dnsPolicy === 'Default')
    return [`${path}.dnsPolicy has no effect: pods use cluster DNS, which also resolves external names`]
  return dnsPolicy !== 'None' && hasServers
    ? [`${path}.dnsConfig.nameservers replace cluster DNS, so pods cannot resolve cluster names`]
    : []
}

/** `spec` is the pod spec, and `path` is its field path in the manifest. */
export const podWarnings = (
  state: Pick<State, 'objects'>,
  spec: JsonMap,
  path: string,
): readonly string[] => {
  const name = String(spec.priorityClassName ?? '')
  const isMissing = name !== '' && priorityOfClass(state, name) === null
  return [
    ...dnsWarnings(spec, path),
    ...(isMissing ? [`${path}.priorityClassName has no effect: there is no PriorityClass "${name}"`] : []),
  ]
}
