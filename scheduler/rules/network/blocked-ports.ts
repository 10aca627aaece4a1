/**
 * Host ports that a program outside the cluster has in use. The pod that finds one is replaced. For a while, no other pod gets that
 * port of the node. Pure.
 */
import type { Pod } from '../../model/pod.ts'

/** How long a port counts as in use after the pod that found it has ended. Then another pod may try. */
const BLOCKED_MS = 30_000

/** The ports of its node that `pod` has found in use. Most pods have none. */
export const blockedBy = ({ blockedPorts = [], stateChangedAtMs }: Pod, nowMs: number): readonly string[] =>
  // A time further ahead than this comes from a wrong clock. Waiting for it could take forever.
  Math.abs(nowMs - stateChangedAtMs) < BLOCKED_MS ? blockedPorts : []

export const isBlocked = ({ blockedPorts = [] }: Pod): boolean => blockedPorts.length > 0

const NAMED_MAX = 3

/** `port 8094/tcp of ash is held by another program`. */
export const blockedText = ({ blockedPorts = [] }: Pod, node: string): string => {
  if (blockedPorts.length === 1) return `port ${blockedPorts[0]} of ${node} is held by another program`
  const more = blockedPorts.length - NAMED_MAX
  const named = blockedPorts.slice(0, NAMED_MAX).join(', ')
  return `ports ${named}${more > 0 ? ` and ${more} more` : ''} of ${node} are held by other programs`
}
