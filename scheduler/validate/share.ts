/** Validates a tenant's fair-share settings: weight, guarantee and limit. */
import type { ShareSettings } from '../model/object.ts'
import { checkNumber, type Report } from './report.ts'

/** A larger weight would starve the other tenants. */
const WEIGHT_MAX = 1_000_000
const RESOURCES = ['cpuMillis', 'memoryBytes'] as const

export const checkShare = (
  report: Report,
  { weight = 1, guarantee = {}, limit = {} }: ShareSettings,
): void => {
  if (!(weight > 0 && weight <= WEIGHT_MAX))
    report('share.weight', `must be a number above 0, up to ${WEIGHT_MAX}`)
  for (const key of RESOURCES) {
    const guaranteed = guarantee[key] ?? 0
    const max = limit[key] ?? Number.MAX_SAFE_INTEGER
    checkNumber(report, `share.guarantee.${key}`, guaranteed, 0, Number.MAX_SAFE_INTEGER)
    checkNumber(report, `share.limit.${key}`, max, 0, Number.MAX_SAFE_INTEGER)
    if (guaranteed > max) report(`share.guarantee.${key}`, `must not exceed the limit, ${max}`)
  }
}
