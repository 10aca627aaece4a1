/**
 * Marks the pod template of a workload whose site specifies no port, so that the node uses the port that the image
 * exposes (scheduler/services/image-port.ts).
 */
import {
  IMAGE_PORT_LABELS,
  type PodTemplate,
  type Port,
  requestsImagePort,
  SITE_PORT_DEFAULT,
  sameTemplate,
  sitesInLabels,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { mapOf } from '../../../api/manifests/json.ts'

const DEFAULT_PORT: Port = { name: 'http', container: SITE_PORT_DEFAULT, host: null, protocol: 'tcp' }

type Merge = (current: WorkloadSpec, desired: WorkloadSpec) => WorkloadSpec

/**
 * `spec` is the parsed form of `file`. The mark is part of the template, so that specifying port 80 later replaces the
 * pods. An unmarked workload gets the mark only together with another template change, so that applying an unchanged
 * file restarts nothing.
 */
export const markImagePort = (
  file: unknown,
  spec: WorkloadSpec,
  merge: Merge,
): { readonly spec: WorkloadSpec; readonly withOtherFields: Merge } => {
  const pod = buildMarkedTemplate(file, spec)
  if (pod === null) return { spec, withOtherFields: merge }
  return {
    spec: { ...spec, pod },
    withOtherFields(current, desired) {
      const unmarked = merge(current, { ...desired, pod: spec.pod })
      return sameTemplate(current.pod, unmarked.pod) ? unmarked : merge(current, desired)
    },
  }
}

/** Returns null if the workload has no site on the default port, or the node cannot remap the pod's ports. */
const buildMarkedTemplate = (file: unknown, spec: WorkloadSpec): PodTemplate | null => {
  const { pod } = spec
  const [only, ...others] = pod.containers
  if (!only?.image || others.length > 0 || pod.keepContainers || pod.hostNamespaces?.includes('network'))
    return null
  const marked = { ...pod, labels: { ...pod.labels, ...IMAGE_PORT_LABELS } }
  if (only.ports.length === 0)
    return hasDefaultLabelSite(spec) ? { ...marked, containers: [{ ...only, ports: [DEFAULT_PORT] }] } : null
  const hasDefault = only.ports.some(
    ({ container, protocol }) => container === SITE_PORT_DEFAULT && protocol === 'tcp',
  )
  // The Compose file parser declares the default port itself, and signals that with a workload label.
  return hasDefault && (requestsImagePort(spec.labels) || isDefaultImplied(file)) ? marked : null
}

const hasDefaultLabelSite = ({ labels, pod }: WorkloadSpec): boolean => {
  const ports = sitesInLabels({ ...pod.labels, ...labels }, 0).map(({ port }) => Number(port))
  return ports.includes(0) && !ports.includes(SITE_PORT_DEFAULT)
}

/** Whether the default port can only have come from a site without a port. */
const isDefaultImplied = (file: unknown): boolean => {
  const listOf = (value: unknown): readonly unknown[] => (value === undefined ? [] : [value].flat())
  const { pod, service, sites } = mapOf(file)
  const declared = [...listOf(mapOf(pod).containers), service].flatMap(each => listOf(mapOf(each).ports))
  return declared.length === 0 && listOf(sites).every(site => Number(mapOf(site).port) !== SITE_PORT_DEFAULT)
}
