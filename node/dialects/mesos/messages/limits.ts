/**
 * Mesos-specific request limits, in addition to those of all APIs. They are checked before a call has any effect, and
 * documented in `cli/docs/reference/mesos.md`. Pure.
 */

import { isMap, type Json } from '../../../api/manifests/json.ts'
import { type Failure, invalid } from '../../../diagnostics/errors.ts'

/** Scheduler and executor calls can be large, because they carry task data and framework messages. */
export const FRAMEWORK_BODY_MIB_MAX = 8
export const EXECUTOR_BODY_MIB_MAX = 4
export const OPERATOR_BODY_MIB_MAX = 1

/** The maximum number of tasks across all operations of one ACCEPT call. */
export const ACCEPT_TASKS_MAX = 1_000

/**
 * The maximum base64 length of the framework messages queued for one slow reader. Excess messages are dropped; Mesos
 * does not guarantee their delivery either.
 */
export const QUEUED_DATA_LENGTH_MAX = 32 * 1024 * 1024

const ENTRIES_MAX = 1_000
/**
 * List length limits by field name. Lists with a low limit are compared pairwise, or read in every scheduling cycle.
 */
const ENTRIES_MAX_BY_FIELD: ReadonlyMap<string, number> = new Map([
  ...['tasks', 'offer_ids', 'inverse_offer_ids', 'arguments'].map(name => [name, 10_000] as const),
  ...['resources', 'volumes', 'roles', 'ports', 'port_mappings'].map(name => [name, 256] as const),
  ['network_infos', 16],
])

export const exceedsLimit = (message: string): Failure =>
  invalid({
    message,
    why: 'the cost of every call is limited',
    try: 'several smaller calls; tutti help mesos',
  })

/** Throws E_INVALID if any list in the message is longer than its limit. */
export const checkListLengths = (value: Json, field = ''): void => {
  if (isMap(value)) for (const [name, inner] of Object.entries(value)) checkListLengths(inner, name)
  if (!Array.isArray(value)) return
  const max = ENTRIES_MAX_BY_FIELD.get(field) ?? ENTRIES_MAX
  if (value.length > max)
    throw exceedsLimit(`${field} has ${value.length} entries, and at most ${max} are allowed`)
  for (const item of value) checkListLengths(item)
}
