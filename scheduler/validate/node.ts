/** Validates the labels and taints that an operator sets on a node. */
import type { Taint } from '../model/node.ts'
import { checkNodeLabel } from './names.ts'
import type { Problem, Report } from './report.ts'

const TAINTS_MAX = 50
const EFFECTS: readonly Taint['effect'][] = ['no-schedule', 'prefer-no-schedule', 'no-execute']

type Settings = {
  readonly labels?: Readonly<Record<string, string | null>>
  readonly taints?: readonly Taint[]
}

export const validateNodeSettings = ({ labels = {}, taints = [] }: Settings): readonly Problem[] => {
  const problems: Problem[] = []
  const report: Report = (path, message) => problems.push({ path, message })
  for (const [key, value] of Object.entries(labels)) checkNodeLabel(report, 'labels', key, value ?? '')
  if (taints.length > TAINTS_MAX) report('taints', `a node has at most ${TAINTS_MAX} taints`)
  for (const [number, { key, value, effect }] of taints.entries()) {
    checkNodeLabel(report, `taints[${number}]`, key, value)
    if (!EFFECTS.includes(effect))
      report(`taints[${number}].effect`, `"${effect}" is none of ${EFFECTS.join(', ')}`)
  }
  return problems
}
