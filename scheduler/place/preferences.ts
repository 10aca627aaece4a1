/** A workload's preferences: its soft constraints, and its preferred pod affinity, anti-affinity and topology spread. */
import type { Workload } from '../model/workload.ts'
import { attributeOf } from '../rules/nodes/match.ts'
import { prepareRule } from './affinity.ts'
import type { Check } from './check.ts'
import type { NodeColumns } from './columns.ts'
import { byValue } from './constraints.ts'

/** A check that adds its weight to a node's score, instead of rejecting the other nodes. */
export type Preference = Pick<Check, 'fits' | 'domainOf' | 'nodeThreshold'> & { readonly weight: number }

export const buildPreferences = (workload: Workload, columns: NodeColumns): readonly Preference[] => {
  const { constraints, podAffinity = [] } = workload.spec.place
  return [
    ...constraints.filter(isSoft).map((constraint): Preference => {
      const passes = byValue(constraint)
      const fits = (row: number): boolean => passes(attributeOf(columns.nodes[row]!, constraint.attribute))
      return { weight: constraint.weight, fits, domainOf: row => String(fits(row)) }
    }),
    ...podAffinity
      .filter(isSoft)
      .map(affinity => ({ weight: affinity.weight, ...prepareRule(affinity, workload, columns) })),
  ]
}

const isSoft = ({ hard }: { readonly hard: boolean }): boolean => !hard
