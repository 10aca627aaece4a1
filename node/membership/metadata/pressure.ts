/**
 * Encodes a node's memory and PID pressure as gossip metadata. It is informational only: it neither evicts pods nor
 * blocks scheduling.
 */
import type { Member } from '../../../gossip/index.ts'

export type Pressure = 'memory' | 'pids'

const ALL: readonly Pressure[] = ['memory', 'pids']

export const pressureMetadata = (pressures: readonly Pressure[]): Readonly<Record<string, string>> =>
  pressures.length === 0 ? {} : { pressure: pressures.join(',') }

/** Returns an empty list if the member reports no pressure. */
export const pressuresOf = (member: Member | undefined): readonly Pressure[] => {
  const published = (member?.metadata.pressure ?? '').split(',')
  return ALL.filter(pressure => published.includes(pressure))
}
