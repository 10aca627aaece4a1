/**
 * The handler type for operator calls that change state. `call` is the field named after the call's type, such as
 * `drain_agent`.
 */
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Action = (request: ApiRequest, call: JsonMap) => Promise<unknown>
