/**
 * Variables whose values are known only when the container starts. Commands, environment variables and files reference
 * them as `$(NAME)`. Pure.
 */
import { ADDRESS_VARIABLE, hasHostCommands } from '../../../scheduler/index.ts'
import { POD_ADDRESS } from '../../runtime/pod-address.ts'
import type { RunSource } from './assignments.ts'
import type { Variables } from './variables.ts'

/**
 * The units in which a container can read its node's capacity, as in `$(TUTTI_NODE_MEMORY_1Mi)`. The downward API
 * allows no other divisors.
 */
const CPU_UNITS: Readonly<Record<string, number>> = { '1': 1_000, '1m': 1 }
const MEMORY_UNITS: Readonly<Record<string, number>> = {
  '1': 1,
  ...Object.fromEntries([...'kMGTPE'].map((letter, at) => [`1${letter}`, 1_000 ** (at + 1)])),
  ...Object.fromEntries([...'KMGTPE'].map((letter, at) => [`1${letter}i`, 1_024 ** (at + 1)])),
}

export const startVariables = ({
  node: { address, capacity },
  template,
}: Pick<RunSource, 'node' | 'template'>): Variables => {
  const isOnHost = hasHostCommands(template) || template.hostNamespaces?.includes('network') === true
  const amounts = (name: string, amount: number, units: Readonly<Record<string, number>>) =>
    Object.entries(units).map(
      ([unit, size]) => [`TUTTI_NODE_${name}_${unit}`, String(Math.ceil(amount / size))] as const,
    )
  return new Map(
    [
      [ADDRESS_VARIABLE, isOnHost ? address : POD_ADDRESS] as const,
      ...amounts('CPU', capacity.cpuMillis, CPU_UNITS),
      ...amounts('MEMORY', capacity.memoryBytes, MEMORY_UNITS),
    ].map(([name, value]) => [name, { value, isSecret: false }]),
  )
}
