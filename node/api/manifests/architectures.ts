/**
 * Processors have two names: nodes tell that of `uname -m`, and clients and images of Docker and Kubernetes have that of Go's programs. Pure.
 */
import type { Constraint, Node } from '../../../scheduler/index.ts'

/** By Go's name, where the other one differs. An engine without a machine of its own may tell Go's. */
const MACHINES: Readonly<Record<string, readonly string[]>> = {
  amd64: ['x86_64'],
  arm64: ['aarch64'],
  arm: ['armv6l', 'armv7l', 'armv8l'],
  '386': ['i386', 'i686'],
  loong64: ['loongarch64'],
}
const GO_NAMES = new Map(Object.entries(MACHINES).flatMap(([name, all]) => all.map(each => [each, name])))

/** `x86_64` is `amd64`. */
export const goArchOf = (machine: string): string => GO_NAMES.get(machine) ?? machine

/** `linux/amd64`. Null: the node has not reported it. */
export const platformOf = ({ attributes = {} }: Node): string | null => {
  const { 'node.os': system, 'node.arch': machine } = attributes
  return system === undefined || machine === undefined ? null : `${system}/${goArchOf(machine)}`
}

const machinesOf = (name: string): readonly string[] =>
  Object.hasOwn(MACHINES, name) ? MACHINES[name]! : [name]

type Condition = Pick<Constraint, 'attribute' | 'operator' | 'values'>

const SEVERAL: Readonly<Partial<Record<Constraint['operator'], Constraint['operator']>>> = {
  '==': 'in',
  '!=': 'notin',
}

/** The same condition by the names that nodes tell, whichever it was written with. */
export const withUnameArch = <One extends Condition>(condition: One): One => {
  const { attribute, operator, values } = condition
  if (attribute !== 'node.arch' || !['==', '!=', 'in', 'notin'].includes(operator)) return condition
  const machines = [...new Set(values.flatMap(machinesOf))]
  return {
    ...condition,
    operator: machines.length > 1 ? (SEVERAL[operator] ?? operator) : operator,
    values: machines,
  }
}
