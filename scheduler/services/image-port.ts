/**
 * A site that names no port leads to port 80. In a pod with the label `tutti.port: image`, the node replaces port 80 by the only TCP port that
 * the image exposes. Only the node sees every image, so it reports the image's ports, and everybody else reads them from the pod's row.
 */
import type { Labels } from '../model/meta.ts'
import type { Pod, PodPort } from '../model/pod.ts'

/** Where images of web servers listen. */
export const SITE_PORT_DEFAULT = 80
export const IMAGE_PORT_LABELS = { 'tutti.port': 'image' } as const

export const asksForImagePort = (labels: Labels = {}): boolean =>
  labels['tutti.port'] === IMAGE_PORT_LABELS['tutti.port']

/** The port that replaces the default. Null: the image exposes several TCP ports, or none. */
const chooseImagePort = (exposedPorts: readonly number[] = []): number | null =>
  exposedPorts.length === 1 ? exposedPorts[0]! : null

/** The same ports, with the one that the container listens on in place of the default. */
export const withImagePort = (
  ports: readonly PodPort[],
  exposedPorts: readonly number[] | undefined,
): readonly PodPort[] => {
  const container = chooseImagePort(exposedPorts)
  if (container === null) return ports
  return ports.map(port =>
    port.protocol === 'tcp' && port.container === SITE_PORT_DEFAULT ? { ...port, container } : port,
  )
}

/** The ports of a pod as its containers listen on them. Only pods with one container take the image's port. */
export const listeningPortsOf = ({
  ports,
  containers,
}: Pick<Pod, 'ports' | 'containers'>): readonly PodPort[] => withImagePort(ports, containers[0]?.exposedPorts)

/** The port of the pod's own address that answers for a TCP port of its template. */
export const listeningPortOf = (exposedPorts: readonly number[] | undefined, port: number): number =>
  port === SITE_PORT_DEFAULT ? (chooseImagePort(exposedPorts) ?? port) : port
