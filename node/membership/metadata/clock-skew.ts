/**
 * Encodes a node's clock skew as gossip metadata. Skew up to 250 ms is omitted, and larger values are rounded to a
 * power of two. With hysteresis, the value changes only when it is off by more than a factor of two, so updates are
 * rare.
 */
import type { Member } from '../../../gossip/index.ts'

const TOLERATED_MS = 250
/** About 139 years. */
const SKEW_MS_MAX = 2 ** 42

/** Returns the next value to publish, given the currently `published` one. 0 means no skew. */
export const roundSkewMs = (published: number, skewMs: number | null): number => {
  if (skewMs === null) return published
  const size = Math.min(SKEW_MS_MAX, Math.abs(skewMs))
  if (size < (published === 0 ? TOLERATED_MS : TOLERATED_MS / 2)) return 0
  const isFitting =
    Math.sign(published) === Math.sign(skewMs) &&
    size <= 2 * Math.abs(published) &&
    2 * size >= Math.abs(published)
  return isFitting ? published : Math.sign(skewMs) * 2 ** Math.round(Math.log2(size))
}

export const clockMetadata = (skewMs: number): Readonly<Record<string, string>> =>
  skewMs === 0 ? {} : { skewMs: String(skewMs) }

/** Returns how far the member's clock is ahead (negative if behind). 0 if the value is missing or malformed. */
export const skewMsOf = (member: Member | undefined): number => {
  const text = member?.metadata.skewMs ?? ''
  return /^-?\d{1,13}$/.test(text) ? Number(text) : 0
}
