/**
 * Detects overlaps between the cluster's CIDRs and this machine's routes. The pod network would capture the traffic of
 * such routes.
 */
import { type ClusterNetwork, doOverlap, NETWORK_DEFAULT, parseRange } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { ROUTE_PROTOCOL } from './names.ts'
import type { RunProgram } from './programs.ts'

/** A route as `ip -json route` prints it. */
export type Route = {
  readonly dst: string
  readonly type?: string
  readonly dev?: string
  readonly gateway?: string
  readonly protocol?: string
}

export const readAllRoutes = async (run: RunProgram): Promise<readonly Route[]> =>
  JSON.parse((await run('ip', ['-4', '-j', 'route', 'show', 'table', 'all'])) || '[]') as readonly Route[]

/** Larger routes are ignored, because some VPNs install their default route as two /1 routes. */
const SIZE_MAX = 2 ** 30

const overlaps = (range: string, { dst, dev = '', protocol }: Route): boolean => {
  // Ignores Tutti's own routes from a previous run.
  if (protocol === ROUTE_PROTOCOL || dev.startsWith('tutti')) return false
  const [used, candidate] = [parseRange(dst.includes('/') ? dst : `${dst}/32`), parseRange(range)]
  return used !== null && candidate !== null && used.size <= SIZE_MAX && doOverlap(used, candidate)
}

const describeRoute = ({ type, dst, gateway, dev }: Route): string =>
  type === 'local'
    ? `the address ${dst} of ${dev}`
    : `the route ${dst}${gateway === undefined ? '' : ` via ${gateway}`}${dev === undefined ? '' : ` on ${dev}`}`

const PODS = [NETWORK_DEFAULT.pods, '10.112.0.0/14', '10.208.0.0/14', '172.24.0.0/14', '100.96.0.0/14']
const SERVICES = [
  NETWORK_DEFAULT.services,
  '10.116.0.0/16',
  '10.212.0.0/16',
  '172.28.0.0/16',
  '100.100.0.0/16',
]

/** Picks the first candidate CIDRs that this machine does not use. For an existing cluster that has no CIDRs yet. */
export const freeRanges = (routes: readonly Route[]): ClusterNetwork => {
  const isFree = (range: string): boolean => !routes.some(route => overlaps(range, route))
  return {
    pods: PODS.find(isFree) ?? NETWORK_DEFAULT.pods,
    services: SERVICES.find(isFree) ?? NETWORK_DEFAULT.services,
  }
}

/**
 * Throws E_CONFLICT on an overlap, naming the route and the flag that avoids it. `isFounder`: this node creates the
 * cluster, so it can choose other CIDRs.
 */
export const checkRanges = (
  ranges: ClusterNetwork,
  routes: readonly Route[],
  { isFounder }: { readonly isFounder: boolean },
): void => {
  const isFree = (range: string): boolean => !routes.some(route => overlaps(range, route))
  for (const [range, what, flag, others] of [
    [ranges.pods, 'pods', '--pod-range', PODS],
    [ranges.services, 'services', '--service-range', SERVICES],
  ] as const) {
    const found = routes.find(route => overlaps(range, route))
    if (found === undefined) continue
    const free = others.find(isFree)
    const another = isFounder && free !== undefined ? `tutti start ${flag} ${free}, or ` : ''
    throw new Failure(
      'E_CONFLICT',
      {
        message: `this machine already uses addresses of ${range}, the range for ${what}`,
        why: `it has ${describeRoute(found)}, and ${what} would capture its traffic`,
        try: `${another}${isFounder ? '' : 'tutti start '}--network off: pods can then use only host ports`,
      },
      { facts: { range, route: found.dst } },
    )
  }
}
