/**
 * Termination notices: a machine's shutdown time is known in advance, as when a cloud reclaims a spot instance. The
 * node's pods are moved before the deadline, and any that remain then are marked as lost at once. `Node.vanishes`
 * stores the times of the notice and of the deadline. Pure.
 */

import type { Node } from '../../model/node.ts'
import type { PodTemplate } from '../../model/pod.ts'
import { STOP_GRACE_MS } from './lease.ts'

/** The longest notice that is accepted. Clouds give only minutes. */
export const NOTICE_MS_MAX = 24 * 3_600_000

/** The time reserved for the node to report that a pod has stopped. */
const REPORT_MS = 2_000

type Notice = Pick<Node, 'vanishes'>

export const isPastNotice = ({ vanishes }: Notice, nowMs: number): boolean =>
  vanishes !== undefined && nowMs >= vanishes.atMs

/** In the second half of the notice period, disruption budgets no longer delay evictions from the node. */
export const mustHurry = ({ vanishes }: Notice, nowMs: number): boolean =>
  vanishes !== undefined && nowMs >= (vanishes.sinceMs + vanishes.atMs) / 2

/**
 * The latest time at which a pod without a replacement can be stopped and still get its grace period. Null if the node
 * has no termination notice.
 */
export const lastStopMs = ({ vanishes }: Notice, { stopGraceMs }: PodTemplate): number | null =>
  vanishes === undefined
    ? null
    : Math.max(vanishes.sinceMs, vanishes.atMs - (stopGraceMs ?? STOP_GRACE_MS) - REPORT_MS)
