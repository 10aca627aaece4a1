/**
 * Resolves the namespace and the object that a request targets, and checks that the caller may access the namespace.
 */

import type { State } from '../../../../scheduler/index.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Params } from '../../../api/requests/route.ts'
import { forbiddenRequest } from '../access/forbidden.ts'
import { forbidden, notFound } from '../core/errors.ts'
import type { Kind, KindNames } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'

/**
 * Returns null for a request across all namespaces, or for a cluster-scoped kind. Throws 403 if the caller is bound to
 * another namespace.
 */
export const namespaceOfRequest = (
  request: ApiRequest,
  kind: KindNames,
  { namespace }: Params,
): string | null => {
  const { caller } = request
  const target = namespace ?? null
  if (caller.namespace === null || !kind.isNamespaced || target === caller.namespace) return target
  throw forbiddenRequest(request, caller.name) ?? forbidden(kind, '', `it is in another namespace`)
}

/** Returns the object, or throws 404. */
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
