/** The handler types of operator calls. */
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

/** Handles a call that changes state. `call` is the field named after the call's type, such as `drain_agent`. */
export type Action = (request: ApiRequest, call: JsonMap) => Promise<unknown>

/** Handles a read-only call, and returns the response without its `type` field. */
export type Query = (request: ApiRequest, call: JsonMap) => JsonMap | Promise<JsonMap>
