/** Marks the template of a workload whose site names no port, so that its node takes the image's (scheduler/services/image-port.ts). */
import {
  asksForImagePort,
  IMAGE_PORT_LABELS,
  type PodTemplate,
  type Port,
  SITE_PORT_DEFAULT,
  sameTemplate,
  sitesInLabels,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { mapOf } from '../../../api/manifests/json.ts'

const DEFAULT_PORT: Port = { name: 'http', container: SITE_PORT_DEFAULT, host: null, protocol: 'tcp' }

type Merge = (present: WorkloadSpec, asked: WorkloadSpec) => WorkloadSpec

/**
 * `spec`: what `file` was parsed to. The mark is in the template, so that naming port 80 later replaces the pods. A workload without the mark
 * gets it only with another change of its template: applying an unchanged file restarts nothing.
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
    withOtherFields(present, asked) {
      const unmarked = merge(present, { ...asked, pod: spec.pod })
      return sameTemplate(present.pod, unmarked.pod) ? unmarked : merge(present, asked)
    },
  }
}

/** Null: the workload has no site on the default port, or a pod whose ports the node cannot move. */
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
  // The reader of Compose files declares the default port itself, and says so by the workload's label.
  return hasDefault && (asksForImagePort(spec.labels) || isDefaultImplied(file)) ? marked : null
}

const hasDefaultLabelSite = ({ labels, pod }: WorkloadSpec): boolean => {
  const ports = sitesInLabels({ ...pod.labels, ...labels }, 0).map(({ port }) => Number(port))
  return ports.includes(0) && !ports.includes(SITE_PORT_DEFAULT)
}

/** Whether only a site without a port can have added the default port. */
const isDefaultImplied = (file: unknown): boolean => {
  const listOf = (value: unknown): readonly unknown[] => (value === undefined ? [] : [value].flat())
  const { pod, service, sites } = mapOf(file)
  const declared = [...listOf(mapOf(pod).containers), service].flatMap(each => listOf(mapOf(each).ports))
  return declared.length === 0 && listOf(sites).every(site => Number(mapOf(site).port) !== SITE_PORT_DEFAULT)
}
