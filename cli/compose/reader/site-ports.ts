/**
 * Publishes the container ports that sites (routes of the built-in reverse proxy) use. Without per-pod IP addresses,
 * the proxy can reach a container only through a host port.
 */
import { sitesInLabels } from '../../../scheduler/index.ts'

import type { Tree } from './values.ts'

type Labels = Readonly<Record<string, string>>

const PORT_DEFAULT = 80

/**
 * Returns the container with the ports of its sites added. `isOnHost`: it uses host networking. `named`: the ports in
 * `x-tutti-sites`.
 */
export const withSitePorts = (
  container: Tree,
  labels: Labels,
  isOnHost: boolean,
  named: readonly number[],
): Tree => {
  const { ports = [] } = container as { readonly ports?: readonly Tree[] }
  const first = ports.find(({ protocol }) => protocol !== 'udp')?.container ?? PORT_DEFAULT
  const used = new Set([...sitesInLabels(labels, Number(first)).map(({ port }) => Number(port)), ...named])
  const missing = [...used].filter(
    number =>
      number > 0 && !ports.some(({ container: own, internal }) => own === number && internal !== true),
  )
  if (missing.length === 0) return container
  const others = ports.filter(({ container: own }) => !missing.includes(Number(own)))
  const added = missing.map(number => ({ container: number, ...(isOnHost ? { host: number } : {}) }))
  return { ...container, ports: [...others, ...added] }
}

/**
 * Whether a site defaults to port 80 only because the file specifies no port. If the image exposes exactly one port,
 * that port is used instead.
 */
export const usesImagePort = (container: Tree, labels: Labels): boolean => {
  const { ports = [] } = container as { readonly ports?: readonly Tree[] }
  const used = sitesInLabels(labels, 0).map(({ port }) => Number(port))
  return ports.every(({ protocol }) => protocol === 'udp') && used.includes(0) && !used.includes(PORT_DEFAULT)
}
