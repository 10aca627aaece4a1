/** Arithmetic on amounts of CPU and memory. `add` and `subtract` modify their first argument. */
import type { Resources } from '../model/container.ts'

export type Amount = { cpuMillis: number; memoryBytes: number }

export const NOTHING: Resources = { cpuMillis: 0, memoryBytes: 0 }

export const add = (to: Amount, { cpuMillis, memoryBytes }: Resources): void => {
  to.cpuMillis += cpuMillis
  to.memoryBytes += memoryBytes
}

export const subtract = (from: Amount, { cpuMillis, memoryBytes }: Resources): void => {
  from.cpuMillis -= cpuMillis
  from.memoryBytes -= memoryBytes
}

export const fits = (resources: Resources, capacity: Resources): boolean =>
  resources.cpuMillis <= capacity.cpuMillis && resources.memoryBytes <= capacity.memoryBytes
