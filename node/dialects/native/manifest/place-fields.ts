/** The workload file fields for placement: node constraints, tolerations, pod affinity and spreading. */
import * as z from 'zod'
import type { Constraint, PlacePolicy, PodAffinity, Toleration } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { parseConstraint, SOFT_WEIGHT_DEFAULT } from '../../../api/manifests/quantities.ts'
import { as, filled, flag, int, loose, matching, percent, read, shorthand, wrapString } from './readers.ts'
import { COUNT_MAX } from './service-fields.ts'

const CONSTRAINTS_MAX = 50

const ATTRIBUTE = /^[A-Za-z0-9][\w./-]{0,127}$/
const labelKey = matching(ATTRIBUTE, 'a label key of letters, digits, dots, slashes and dashes')

const softShape = {
  /** If true, the rule is a preference and not a requirement. */
  soft: z.boolean().optional(),
  /** The weight of a preference. Default: 50. */
  weight: int(1, 100).optional(),
}

const constraintShape = {
  /** A condition such as `zone==eu`, `disk in ssd,nvme` or `exists gpu`. */
  match: as('word', read(parseConstraint)),
  /** If true, inverts the condition. */
  negated: flag,
  ...softShape,
}
const constraint = z
  .preprocess(
    shorthand(value => {
      const parsed = parseConstraint(value)
      return parsed.ok ? { ok: true, value: { match: value } } : parsed
    }),
    z.strictObject(constraintShape),
  )
  .transform(
    ({ match, negated, soft, weight }): Constraint => ({
      ...match,
      hard: soft === undefined ? match.hard : !soft,
      weight: weight ?? match.weight,
      ...omitUndefined({ negated }),
    }),
  )
const constraints = z.array(constraint).max(CONSTRAINTS_MAX)

const toleration = z
  .strictObject({
    /** The key of the taint. Default: all. */
    key: loose.optional(),
    /** The value of the taint. Default: all. */
    value: loose.optional(),
    /** The effect of the taint. Default: all. */
    effect: z.enum(['no-schedule', 'prefer-no-schedule', 'no-execute']).optional(),
  })
  .transform((fields): Toleration => omitUndefined(fields))

const podAffinity = z
  .strictObject({
    /** Conditions on the labels of pods. `self` selects the pods of this workload. */
    selector: z.preprocess(
      value => (typeof value === 'string' && value !== 'self' ? [value] : value),
      z.union([z.literal('self'), constraints]),
    ),
    /** Nodes with the same value of this label form one topology domain. */
    topologyKey: labelKey,
    /** The minimum number of selected pods in the domain. */
    atLeast: int(1, COUNT_MAX).optional(),
    /** The maximum number of selected pods in the domain. */
    atMost: int(0, COUNT_MAX).optional(),
    /** How many more selected pods the domain may have than the one with the fewest. */
    maxSkew: int(1, COUNT_MAX).optional(),
    ...softShape,
  })
  .transform(
    ({ soft = false, weight = SOFT_WEIGHT_DEFAULT, ...fields }): PodAffinity => ({
      ...omitUndefined(fields),
      hard: !soft,
      weight,
    }),
  )

export const placeShape = {
  /** How a node is chosen. `binpack` fills nodes first. Default: `spread`. */
  strategy: z.enum(['spread', 'binpack', 'random']).optional(),
  /** Conditions on node labels that must all hold, such as `zone==eu`. */
  constraints: constraints.optional(),
  /** Lists of conditions, of which one must hold as a whole. */
  anyOf: z.array(z.preprocess(wrapString, constraints)).max(CONSTRAINTS_MAX).optional(),
  /** Node labels over whose values the pods are spread evenly, the most important first. */
  spread: z.preprocess(wrapString, z.array(labelKey).max(8)).optional(),
  /** The maximum number of this workload's pods on one node. */
  maxPerNode: int(1, COUNT_MAX).nullable().optional(),
  /** The node taints that the pods tolerate. */
  tolerations: z.array(toleration).max(CONSTRAINTS_MAX).optional(),
  /** Pod affinity and anti-affinity. */
  podAffinity: z.array(podAffinity).max(CONSTRAINTS_MAX).optional(),
  /** The primary and failover regions, in order of preference. */
  regions: z.preprocess(wrapString, z.array(loose)).optional(),
  /** The share of the pods for which other regions reserve standby capacity, such as `50%`. */
  standby: percent(100).optional(),
  /** If false, the pods are not rebalanced. */
  rebalance: z.boolean().optional(),
}

export const completePlace = ({
  strategy = 'spread',
  constraints = [],
  spread = [],
  maxPerNode = null,
  rebalance,
  anyOf,
  tolerations,
  podAffinity,
  regions,
  standby,
}: z.infer<z.ZodObject<typeof placeShape>> = {}): PlacePolicy => ({
  strategy,
  constraints,
  spread,
  maxPerNode,
  ...omitUndefined({
    anyOf: filled(anyOf),
    tolerations: filled(tolerations),
    podAffinity: filled(podAffinity),
    regions: filled(regions),
    standbyPercent: standby,
  }),
  ...(rebalance === false ? { rebalance } : {}),
})
