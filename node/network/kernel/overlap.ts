/** Whether this machine already uses addresses of a cluster's ranges. Pods would take them from it. */
import { type ClusterNetwork, doOverlap, NETWORK_DEFAULT, parseRange } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { ROUTE_PROTOCOL } from './names.ts'
import type { RunProgram } from './programs.ts'

/** As `ip -json route` lists them. */
export type Route = {
  readonly dst: string
  readonly type?: string
  readonly dev?: string
  readonly gateway?: string
  readonly protocol?: string
}

export const readAllRoutes = async (run: RunProgram): Promise<readonly Route[]> =>
  JSON.parse((await run('ip', ['-4', '-j', 'route', 'show', 'table', 'all'])) || '[]') as readonly Route[]

/** A route for half of all addresses is a default route of some VPNs. */
const SIZE_MAX = 2 ** 30

const overlaps = (range: string, { dst, dev = '', protocol }: Route): boolean => {
  // Tutti's own, of a former start.
  if (protocol === ROUTE_PROTOCOL || dev.startsWith('tutti')) return false
  const [used, wanted] = [parseRange(dst.includes('/') ? dst : `${dst}/32`), parseRange(range)]
  return used !== null && wanted !== null && used.size <= SIZE_MAX && doOverlap(used, wanted)
}

const wordsOf = ({ type, dst, gateway, dev }: Route): string =>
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

/** For a cluster that gets its ranges later than its nodes: the first ones that this machine doesn't use. */
export const freeRanges = (routes: readonly Route[]): ClusterNetwork => {
  const isFree = (range: string): boolean => !routes.some(route => overlaps(range, route))
  return {
    pods: PODS.find(isFree) ?? NETWORK_DEFAULT.pods,
    services: SERVICES.find(isFree) ?? NETWORK_DEFAULT.services,
  }
}

/** Throws E_CONFLICT with the route and the flag that helps. `isFounder`: it may choose other ranges. */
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
        why: `it has ${wordsOf(found)}, and ${what} would take its packets`,
        try: `${another}${isFounder ? '' : 'tutti start '}--network off: pods then have only ports of this node`,
      },
      { facts: { range, route: found.dst } },
    )
  }
}
