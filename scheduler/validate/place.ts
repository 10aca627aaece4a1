/** Validates a placement policy: constraints, affinity, spreading, regions and tolerations. */

import type { Constraint, ConstraintOperator, PlacePolicy, PodAffinity } from '../model/placement.ts'
import { compilePattern } from '../primitives/pattern.ts'
import { isInteger } from '../rules/nodes/match.ts'
import { ATTRIBUTE, LABEL_KEY } from './names.ts'
import { checkNumber, type Report, Seen } from './report.ts'

/** The maximum number of pods of one workload. */
export const COUNT_MAX = 100_000
const CONSTRAINTS_MAX = 50
const TOLERATIONS_MAX = 50
const VALUES_MAX = 100
const REGIONS_MAX = 20
/** The same limit as for the value of a node label. */
const REGION_LENGTH_MAX = 63
const ONE_VALUE: ReadonlySet<ConstraintOperator> = new Set(['==', '!=', 'regex', '>', '<'])
const VALUE_LENGTH_MAX = 1_000

export const checkPlace = (report: Report, place: PlacePolicy): void => {
  if (place.maxPerNode !== null) checkNumber(report, 'place.maxPerNode', place.maxPerNode, 1, COUNT_MAX)
  for (const [number, key] of place.spread.entries())
    if (!ATTRIBUTE.test(key)) report(`place.spread[${number}]`, `"${key}" is not a valid label key`)
  checkConstraints(report, 'place.constraints', place.constraints)
  checkAlternatives(report, place.anyOf ?? [])
  checkAffinity(report, place.podAffinity ?? [])
  checkRegions(report, place.regions ?? [])
  if ((place.tolerations?.length ?? 0) > TOLERATIONS_MAX)
    report('place.tolerations', `a workload has at most ${TOLERATIONS_MAX} tolerations`)
}

const checkRegions = (report: Report, regions: readonly string[]): void => {
  if (regions.length > REGIONS_MAX) report('place.regions', `a workload has at most ${REGIONS_MAX} regions`)
  const seen = new Seen()
  for (const [number, region] of regions.entries()) {
    const path = `place.regions[${number}]`
    if (region === '' || region.length > REGION_LENGTH_MAX)
      report(path, `a region has 1 to ${REGION_LENGTH_MAX} characters`)
    if (!seen.add(region)) report(path, `${region} is named twice`)
  }
}

const checkAlternatives = (report: Report, lists: readonly (readonly Constraint[])[]): void => {
  if (lists.length > CONSTRAINTS_MAX) report('place.anyOf', `a workload has at most ${CONSTRAINTS_MAX} lists`)
  for (const [number, list] of lists.entries()) checkConstraints(report, `place.anyOf[${number}]`, list)
}

const checkAffinity = (report: Report, affinities: readonly PodAffinity[]): void => {
  if (affinities.length > CONSTRAINTS_MAX)
    report('place.podAffinity', `a workload has at most ${CONSTRAINTS_MAX} affinities`)
  for (const [number, affinity] of affinities.entries()) {
    const path = `place.podAffinity[${number}]`
    const { selector, topologyKey, atLeast, atMost, maxSkew, hard, weight } = affinity
    if (selector !== 'self') checkConstraints(report, `${path}.selector`, selector, LABEL_KEY)
    if (!ATTRIBUTE.test(topologyKey))
      report(`${path}.topologyKey`, `"${topologyKey}" is not a valid label key or node attribute`)
    if (atLeast === undefined && atMost === undefined && maxSkew === undefined)
      report(path, 'needs atLeast, atMost or maxSkew')
    if (atLeast !== undefined) checkNumber(report, `${path}.atLeast`, atLeast, 1, COUNT_MAX)
    if (atMost !== undefined) checkNumber(report, `${path}.atMost`, atMost, 0, COUNT_MAX)
    if (maxSkew !== undefined) checkNumber(report, `${path}.maxSkew`, maxSkew, 1, COUNT_MAX)
    if (!hard) checkNumber(report, `${path}.weight`, weight, 1, 100)
  }
}

/** `keys` is the allowed syntax of attribute keys. Pod labels allow more characters than node labels. */
export const checkConstraints = (
  report: Report,
  path: string,
  constraints: readonly Constraint[],
  keys = ATTRIBUTE,
): void => {
  if (constraints.length > CONSTRAINTS_MAX)
    report(path, `a workload has at most ${CONSTRAINTS_MAX} constraints`)
  for (const [number, constraint] of constraints.entries())
    checkConstraint(report, `${path}[${number}]`, constraint, keys)
}

const checkConstraint = (report: Report, path: string, constraint: Constraint, keys: RegExp): void => {
  const { attribute, operator, values } = constraint
  if (!keys.test(attribute))
    report(`${path}.attribute`, `"${attribute}" is not a valid label key or node attribute`)
  if (!constraint.hard) checkNumber(report, `${path}.weight`, constraint.weight, 1, 100)
  if (operator === 'exists' && values.length > 0) report(`${path}.values`, 'exists takes no value')
  if ((operator === 'in' || operator === 'notin') && values.length === 0)
    report(`${path}.values`, `${operator} needs at least one value`)
  if (ONE_VALUE.has(operator) && values.length !== 1) report(`${path}.values`, `${operator} takes one value`)
  if ((operator === '>' || operator === '<') && !isInteger(values[0]))
    report(`${path}.values`, `${operator} requires an integer`)
  if (values.length > VALUES_MAX || values.some(value => value.length > VALUE_LENGTH_MAX))
    report(`${path}.values`, `at most ${VALUES_MAX} values of up to ${VALUE_LENGTH_MAX} characters`)
  if (operator !== 'regex' || values[0] === undefined) return
  const compiled = compilePattern(values[0])
  if (!compiled.ok) report(`${path}.values[0]`, compiled.problem)
}
