/** Filters for CPU and memory requests. A resource that the pod does not request is not checked. */

import type { Resources } from '../model/container.ts'
import { amount, cores } from '../primitives/phrases.ts'
import type { Check, Filter } from './check.ts'
import type { NodeColumns } from './columns.ts'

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

/** Whether the row passes `resourceChecks`. For scans of all rows, in which calling the checks is too slow. */
export const hasCapacity = (
  columns: NodeColumns,
  row: number,
  { cpuMillis, memoryBytes }: Resources,
): boolean =>
  (cpuMillis <= 0 || columns.cpuMillisCapacity[row]! - columns.cpuMillisReserved[row]! >= cpuMillis) &&
  (memoryBytes <= 0 || columns.memoryBytesCapacity[row]! - columns.memoryBytesReserved[row]! >= memoryBytes)

export const resourceChecks: Filter = ({ demand }, columns) => {
  const { cpuMillisCapacity, memoryBytesCapacity, cpuMillisReserved, memoryBytesReserved } = columns
  const checks: Check[] = []
  if (demand.cpuMillis > 0)
    checks.push(
      check({
        demand: demand.cpuMillis,
        free: row => cpuMillisCapacity[row]! - cpuMillisReserved[row]!,
        unit: 'CPU',
        format: cores,
        name: 'CPU',
      }),
    )
  if (demand.memoryBytes > 0)
    checks.push(
      check({
        demand: demand.memoryBytes,
        free: row => memoryBytesCapacity[row]! - memoryBytesReserved[row]!,
        unit: 'of memory',
        format: amount,
        name: 'memory',
      }),
    )
  return checks
}
