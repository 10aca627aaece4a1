/**
 * Host ports that a process outside the cluster has bound. A pod that fails to bind such a port is replaced, and for a
 * while no other pod is assigned that port on that node. Pure.
 */
import type { Pod } from '../../model/pod.ts'

/** How long a port counts as blocked after the pod that failed to bind it has stopped. Then another pod may try. */
const BLOCKED_MS = 30_000

/** Returns the host ports that `pod` failed to bind and that still count as blocked. Empty for most pods. */
export const blockedBy = ({ blockedPorts = [], stateChangedAtMs }: Pod, nowMs: number): readonly string[] =>
  // `abs` guards against clock skew: a timestamp far in the future must not block the port indefinitely.
  Math.abs(nowMs - stateChangedAtMs) < BLOCKED_MS ? blockedPorts : []

export const isBlocked = ({ blockedPorts = [] }: Pod): boolean => blockedPorts.length > 0

const NAMED_MAX = 3

/** Formats a reason such as `port 8094/tcp of ash is held by another program`. */
export const formatBlocked = ({ blockedPorts = [] }: Pod, node: string): string => {
  if (blockedPorts.length === 1) return `port ${blockedPorts[0]} of ${node} is held by another program`
  const more = blockedPorts.length - NAMED_MAX
  const named = blockedPorts.slice(0, NAMED_MAX).join(', ')
  return `ports ${named}${more > 0 ? ` and ${more} more` : ''} of ${node} are held by other programs`
}
