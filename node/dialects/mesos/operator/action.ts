/** What a call of an operator does. `call`: the part of the message that is named like its type. */
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Action = (request: ApiRequest, call: JsonMap) => Promise<unknown>
