/** The downward API: metadata about its pod and node that a container can read from environment variables or files. */

/**
 * All metadata fields. `pod.labels` and `node.labels` yield one line per label, such as `app="web"`. With a key, as in
 * `pod.labels.app`, they yield a single value.
 */
export const POD_INFO = [
  'pod.id',
  /** The slot name without the namespace, such as `web.2`, unless the pod template sets `name`. */
  'pod.name',
  'pod.namespace',
  'pod.workload',
  /** The one-based replica number. */
  'pod.slot',
  /** The zero-based replica number. */
  'pod.index',
  'pod.hostname',
  'pod.labels',
  'node.id',
  'node.name',
  'node.address',
  'node.labels',
  'container.name',
  'container.cpuMillis',
  'container.memoryBytes',
] as const

/**
 * With `expandVariables`, `$(TUTTI_POD_ADDRESS)` expands to the container's IP address, which is known only when the
 * container starts.
 */
export const ADDRESS_VARIABLE = 'TUTTI_POD_ADDRESS'

/** Whether the string names a field of POD_INFO, or a single label such as `pod.labels.app`. */
export const isPodInfo = (text: string): boolean =>
  POD_INFO.some(known => known === text) || /^(?:pod|node)\.labels\../.test(text)
