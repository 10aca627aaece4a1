/** Filters for CPU and memory requests. A resource that the pod does not request is not checked. */

import { amount, cores } from '../primitives/phrases.ts'
import type { Check, Filter } from './check.ts'

type Resource = {
  readonly demand: number
  readonly free: (row: number) => number
  readonly unit: string
  readonly format: (value: number) => string
  readonly name: string
}

const check = ({ demand, free, unit, format, name }: Resource): Check => ({
  isStatic: false,
  fits: row => free(row) >= demand,
  phrase: rows => {
    const most = format(Math.max(0, ...rows.map(free)))
    return [
      `has ${most} of ${format(demand)} ${unit} free`,
      `have at most ${most} of ${format(demand)} ${unit} free`,
    ]
  },
  remedy: `reserve less ${name}, stop other pods, or add nodes`,
})

export const resourceChecks: Filter = ({ demand }, columns) => {
  const { nodes, cpuMillisReserved, memoryBytesReserved } = columns
  const checks: Check[] = []
  if (demand.cpuMillis > 0)
    checks.push(
      check({
        demand: demand.cpuMillis,
        free: row => nodes[row]!.capacity.cpuMillis - cpuMillisReserved[row]!,
        unit: 'CPU',
        format: cores,
        name: 'CPU',
      }),
    )
  if (demand.memoryBytes > 0)
    checks.push(
      check({
        demand: demand.memoryBytes,
        free: row => nodes[row]!.capacity.memoryBytes - memoryBytesReserved[row]!,
        unit: 'of memory',
        format: amount,
        name: 'memory',
      }),
    )
  return checks
}
