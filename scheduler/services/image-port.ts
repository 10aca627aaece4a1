/**
 * Infers a pod's HTTP port from its image. A site (an HTTP route) without a port routes to port 80. For a pod with the
 * label `tutti.port: image`, the node replaces port 80 with the only TCP port that the image exposes. Only the node can
 * inspect every image, so it reports the exposed ports, and other nodes read them from the pod's row.
 */
import type { Labels } from '../model/meta.ts'
import type { Pod, PodPort } from '../model/pod.ts'

/** The port on which web server images conventionally listen. */
export const SITE_PORT_DEFAULT = 80
export const IMAGE_PORT_LABELS = { 'tutti.port': 'image' } as const

export const requestsImagePort = (labels: Labels = {}): boolean =>
  labels['tutti.port'] === IMAGE_PORT_LABELS['tutti.port']

/** Returns the port that replaces the default. Null if the image exposes several TCP ports, or none. */
const chooseImagePort = (exposedPorts: readonly number[] = []): number | null =>
  exposedPorts.length === 1 ? exposedPorts[0]! : null

/** Returns `ports` with the default container port replaced by the image's port. */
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

/**
 * Returns a pod's ports with the numbers that its containers actually listen on. Only single-container pods use the
 * image's port.
 */
export const listeningPortsOf = ({
  ports,
  containers,
}: Pick<Pod, 'ports' | 'containers'>): readonly PodPort[] => withImagePort(ports, containers[0]?.exposedPorts)

/** Maps a TCP port of the pod's template to the port that the pod actually listens on. */
export const listeningPortOf = (exposedPorts: readonly number[] | undefined, port: number): number =>
  port === SITE_PORT_DEFAULT ? (chooseImagePort(exposedPorts) ?? port) : port
