/**
 * CPU architectures have two sets of names: nodes report those of `uname -m`, and Docker and Kubernetes use Go's
 * GOARCH. Pure.
 */
import type { Constraint, Node } from '../../../scheduler/index.ts'

/** Maps GOARCH to the `uname -m` names, where they differ. Some container engines report the GOARCH name themselves. */
const MACHINES: Readonly<Record<string, readonly string[]>> = {
  amd64: ['x86_64'],
  arm64: ['aarch64'],
  arm: ['armv6l', 'armv7l', 'armv8l'],
  '386': ['i386', 'i686'],
  loong64: ['loongarch64'],
}
const GO_NAMES = new Map(Object.entries(MACHINES).flatMap(([name, all]) => all.map(each => [each, name])))

/** Converts a `uname -m` name to GOARCH: `x86_64` becomes `amd64`. */
export const goArchOf = (machine: string): string => GO_NAMES.get(machine) ?? machine

/** Returns the node's platform, such as `linux/amd64`, or null if the node has not reported it. */
export const platformOf = ({ attributes = {} }: Node): string | null => {
  const { 'node.os': system, 'node.arch': machine } = attributes
  return system === undefined || machine === undefined ? null : `${system}/${goArchOf(machine)}`
}

const machinesOf = (name: string): readonly string[] =>
  Object.hasOwn(MACHINES, name) ? MACHINES[name]! : [name]

type Condition = Pick<Constraint, 'attribute' | 'operator' | 'values'>

const SET_OPERATORS: Readonly<Partial<Record<Constraint['operator'], Constraint['operator']>>> = {
  '==': 'in',
  '!=': 'notin',
}

/**
 * Rewrites a `node.arch` constraint to the `uname -m` names that nodes report. The input may use either set of names.
 */
export const withUnameArch = <One extends Condition>(condition: One): One => {
  const { attribute, operator, values } = condition
  if (attribute !== 'node.arch' || !['==', '!=', 'in', 'notin'].includes(operator)) return condition
  const machines = [...new Set(values.flatMap(machinesOf))]
  return {
    ...condition,
    operator: machines.length > 1 ? (SET_OPERATORS[operator] ?? operator) : operator,
    values: machines,
  }
}
