/** Which objects a request is about, and whether its caller may see them. */

import type { State } from '../../../../scheduler/index.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Params } from '../../../api/requests/route.ts'
import { refusalOf } from '../access/forbidden.ts'
import { forbidden, notFound } from '../core/errors.ts'
import type { Kind, KindNames } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'

/** Null: all namespaces, or none because the kind has none. Throws 403 for callers that are bound to another one. */
export const namespaceOfRequest = (
  request: ApiRequest,
  kind: KindNames,
  { namespace }: Params,
): string | null => {
  const { caller } = request
  const asked = namespace ?? null
  if (caller.namespace === null || !kind.isNamespaced || asked === caller.namespace) return asked
  throw refusalOf(request, caller.name) ?? forbidden(kind, '', `it is in another namespace`)
}

/** Throws 404. */
export const existing = (
  state: State,
  kind: Kind,
  namespace: string | null,
  name: string,
): KubernetesObject => {
  const object = kind.get(state, namespace ?? '', name)
  if (object === null) throw notFound(kind, name)
  return object
}
