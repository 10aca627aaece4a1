/**
 * Machines whose end is known, such as spot machines that a cloud takes back. Their pods move away in time. What is left then is lost at
 * once. Pure.
 */

import type { Node } from '../../model/node.ts'
import type { PodTemplate } from '../../model/pod.ts'
import { STOP_GRACE_MS } from './lease.ts'

/** Clouds tell it minutes before. */
export const VANISH_MS_MAX = 24 * 3_600_000

/** For the report of the end. */
const REPORT_MS = 2_000

type Vanishing = Pick<Node, 'vanishes'>

export const hasVanished = ({ vanishes }: Vanishing, nowMs: number): boolean =>
  vanishes !== undefined && nowMs >= vanishes.atMs

/** In the second half of the time, budgets keep no pod there. */
export const mustHurry = ({ vanishes }: Vanishing, nowMs: number): boolean =>
  vanishes !== undefined && nowMs >= (vanishes.sinceMs + vanishes.atMs) / 2

/** When a pod without another place stops, so that it can end in good order. Null: the end of its machine isn't known. */
export const lastStopMs = ({ vanishes }: Vanishing, { stopGraceMs }: PodTemplate): number | null =>
  vanishes === undefined
    ? null
    : Math.max(vanishes.sinceMs, vanishes.atMs - (stopGraceMs ?? STOP_GRACE_MS) - REPORT_MS)
