/** The workload file fields for placement: node constraints, tolerations, pod affinity and spreading. */
import { z } from 'zod'
import type { Constraint, PlacePolicy, PodAffinity, Toleration } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { parseConstraint, SOFT_WEIGHT_DEFAULT } from '../../../api/manifests/quantities.ts'
import { as, filled, flag, int, loose, matching, percent, read, shorthand, wrapString } from './readers.ts'
import { COUNT_MAX } from './service-fields.ts'

const CONSTRAINTS_MAX = 50

const ATTRIBUTE = /^[A-Za-z0-9][\w./-]{0,127}$/
const labelKey = matching(ATTRIBUTE, 'a label key of letters, digits, dots, slashes and dashes')

const softShape = { soft: z.boolean().optional(), weight: int(1, 100).optional() }

const constraintShape = { match: as('word', read(parseConstraint)), negated: flag, ...softShape }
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
    key: loose.optional(),
    value: loose.optional(),
    effect: z.enum(['no-schedule', 'prefer-no-schedule', 'no-execute']).optional(),
  })
  .transform((fields): Toleration => omitUndefined(fields))

const podAffinity = z
  .strictObject({
    selector: z.preprocess(
      value => (typeof value === 'string' && value !== 'self' ? [value] : value),
      z.union([z.literal('self'), constraints]),
    ),
    topologyKey: labelKey,
    atLeast: int(1, COUNT_MAX).optional(),
    atMost: int(0, COUNT_MAX).optional(),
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
  strategy: z.enum(['spread', 'binpack', 'random']).optional(),
  constraints: constraints.optional(),
  anyOf: z.array(z.preprocess(wrapString, constraints)).max(CONSTRAINTS_MAX).optional(),
  spread: z.preprocess(wrapString, z.array(labelKey).max(8)).optional(),
  maxPerNode: int(1, COUNT_MAX).nullable().optional(),
  tolerations: z.array(toleration).max(CONSTRAINTS_MAX).optional(),
  podAffinity: z.array(podAffinity).max(CONSTRAINTS_MAX).optional(),
  regions: z.preprocess(wrapString, z.array(loose)).optional(),
  standby: percent(100).optional(),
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
