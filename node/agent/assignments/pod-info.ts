/** The downward API: values about its pod and node that a container can read as strings. Pure. */
import {
  bareName,
  type ContainerSpec,
  type Labels,
  namespaceOf,
  type PodInfo,
} from '../../../scheduler/index.ts'
import { hostnameOf, ownNameOf, type RunSource } from './assignments.ts'

/** Returns the value of a field such as `pod.name`, or null if the field or label does not exist. */
export const readPodInfo = (
  info: PodInfo,
  source: RunSource,
  { name, resources }: ContainerSpec,
): string | null => {
  const { pod, node, template } = source
  const label = /^(pod|node)\.labels\.(.+)$/s.exec(info)
  if (label !== null) return (label[1] === 'pod' ? template.labels : node.labels)[label[2] ?? ''] ?? null
  const values: Readonly<Record<string, () => string>> = {
    'pod.id': () => pod.id,
    'pod.name': () => ownNameOf(source),
    'pod.namespace': () => namespaceOf(pod.workload),
    'pod.workload': () => bareName(pod.workload),
    'pod.slot': () => String(pod.slot),
    'pod.index': () => String(pod.slot - 1),
    'pod.hostname': () => hostnameOf(source),
    'pod.labels': () => formatLabels(template.labels),
    'node.id': () => node.id,
    'node.name': () => node.name,
    'node.address': () => node.address,
    'node.labels': () => formatLabels(node.labels),
    'container.name': () => name,
    'container.cpuMillis': () => String(resources.cpuMillis),
    'container.memoryBytes': () => String(resources.memoryBytes),
  }
  return values[info]?.() ?? null
}

/** Formats labels as `app="web"` lines, like the label files of the downward API. */
const formatLabels = (labels: Labels): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}\n`)
    .sort()
    .join('')
