/**
 * Sets of IPv4 addresses or ports, as integer intervals. Unlike strings, integers cannot inject syntax into nftables
 * rules.
 */
import { numberOfAddress } from '../../rules/network/ranges.ts'

/** A closed interval: it includes `first` and `last`. */
export type Interval = { readonly first: number; readonly last: number }

const CIDR = /^([\d.]{7,15})\/(\d|[12]\d|3[0-2])$/

/**
 * Returns null if the string is not an IPv4 CIDR. Host bits are ignored, as in Kubernetes: `10.1.2.3/8` is
 * `10.0.0.0/8`.
 */
export const parseCidr = (text: string): Interval | null => {
  const [, address = '', bits = ''] = CIDR.exec(text) ?? []
  const number = numberOfAddress(address)
  if (Number.isNaN(number)) return null
  const size = 2 ** (32 - Number(bits))
  const first = number - (number % size)
  return { first, last: first + size - 1 }
}

/** Returns the union as sorted, disjoint intervals. nftables rejects overlapping intervals in a set. */
export const mergeIntervals = (intervals: readonly Interval[]): readonly Interval[] => {
  const merged: Interval[] = []
  for (const next of intervals.toSorted((a, b) => a.first - b.first)) {
    const previous = merged.at(-1)
    if (previous === undefined || next.first > previous.last + 1) merged.push(next)
    else if (next.last > previous.last) merged[merged.length - 1] = { first: previous.first, last: next.last }
  }
  return merged
}

export const subtractIntervals = (whole: Interval, holes: readonly Interval[]): readonly Interval[] => {
  const rest: Interval[] = []
  let { first } = whole
  for (const hole of mergeIntervals(holes)) {
    if (hole.first > whole.last) break
    if (hole.first > first) rest.push({ first, last: hole.first - 1 })
    first = Math.max(first, hole.last + 1)
  }
  return first > whole.last ? rest : [...rest, { first, last: whole.last }]
}

/** Binary search. `merged` comes from `mergeIntervals`. */
export const containsNumber = (merged: readonly Interval[], number: number): boolean => {
  let [low, high] = [0, merged.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (merged[middle]!.last < number) low = middle + 1
    else high = middle
  }
  return low < merged.length && merged[low]!.first <= number
}

/** Both arguments must be sorted and disjoint, as from `mergeIntervals`. So is the result. */
export const intersectIntervals = (a: readonly Interval[], b: readonly Interval[]): readonly Interval[] => {
  const common: Interval[] = []
  for (let [i, j] = [0, 0]; i < a.length && j < b.length; a[i]!.last < b[j]!.last ? i++ : j++) {
    const [first, last] = [Math.max(a[i]!.first, b[j]!.first), Math.min(a[i]!.last, b[j]!.last)]
    if (first <= last) common.push({ first, last })
  }
  return common
}
