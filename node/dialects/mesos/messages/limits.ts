/** Limits on calls, beside those that all APIs have. They are checked before a call is acted on. `cli/docs/mesos.md` states them. Pure. */

import { isMap, type Json } from '../../../api/manifests/json.ts'
import { type Failure, invalid } from '../../../diagnostics/errors.ts'

/** Task data and framework messages make these calls large. */
export const FRAMEWORK_BODY_MIB_MAX = 8
export const EXECUTOR_BODY_MIB_MAX = 4
export const OPERATOR_BODY_MIB_MAX = 1

/** Over all operations of one ACCEPT. */
export const ACCEPT_TASKS_MAX = 1_000

/** Framework messages, as base64, that wait for one slow reader. Further ones are dropped: Mesos does not guarantee their delivery. */
export const WAITING_DATA_LENGTH_MAX = 32 * 1024 * 1024

const ENTRIES_MAX = 1_000
/** By the name of the repeated field. The short lists are compared pair by pair, or are read in each scheduling cycle. */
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

/** Throws E_INVALID. */
export const checkListLengths = (value: Json, field = ''): void => {
  if (isMap(value)) for (const [name, inner] of Object.entries(value)) checkListLengths(inner, name)
  if (!Array.isArray(value)) return
  const max = ENTRIES_MAX_BY_FIELD.get(field) ?? ENTRIES_MAX
  if (value.length > max)
    throw exceedsLimit(`${field} has ${value.length} entries, and at most ${max} are allowed`)
  for (const item of value) checkListLengths(item)
}
