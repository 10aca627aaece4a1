/** Builds the routes of a kind: its paths, and the handler for each verb. */

import type { JsonMap } from '../../../api/manifests/json.ts'
import { json } from '../../../api/requests/reply.ts'
import type { Handler, Method, Route } from '../../../api/requests/route.ts'
import { guarded } from '../access/guard.ts'
import { decodeObject, readBody } from '../bodies/body.ts'
import { basePathOf, type Kind, type KubernetesDeps } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { namespaceOfRequest } from './namespace.ts'
import { readHandlers } from './read.ts'
import { removeHandlers } from './remove.ts'
import { writeHandlers } from './write.ts'

const reviewHandler =
  (kind: Kind): Handler =>
  async (request, params) => {
    const namespace = namespaceOfRequest(request, kind, params)
    const { metadata = {}, ...fields } = await decodeObject(request, await readBody(request), kind)
    const scope = namespace === null ? {} : { namespace }
    const object = {
      ...fields,
      metadata: { ...(metadata as JsonMap), ...scope },
    } as unknown as KubernetesObject
    return json(await kind.evaluate!(request, object), 201)
  }

/** `kinds` are all kinds of the API. */
export const kindRoutes = (deps: KubernetesDeps, kind: Kind, kinds: readonly Kind[]): readonly Route[] => {
  const base = basePathOf(kind)
  const every = `${base}/${kind.plural}`
  const all = kind.isNamespaced ? `${base}/namespaces/:namespace/${kind.plural}` : every
  const one = `${all}/:name`
  const [read, write, remove] = [
    readHandlers(deps, kind),
    writeHandlers(deps, kind, kinds),
    removeHandlers(deps, kind, kinds),
  ]
  const route = (method: Method, path: string, handler: Route['handler']): Route =>
    guarded(deps, kind, {
      method,
      path,
      access: method === 'GET' ? kind.access.read : kind.access.write,
      handler,
    })
  const saving = (method: Method, path: string, handler: Route['handler']): Route => ({
    ...route(method, path, handler),
    isOptimistic: true,
  })
  if (kind.evaluate) return [route('POST', all, reviewHandler(kind))]
  return [
    ...(every === all ? [] : [route('GET', every, read.list)]),
    route('GET', all, read.list),
    route('GET', one, read.get),
    ...(kind.put
      ? [
          saving('POST', all, write.create),
          saving('PUT', one, write.update),
          saving('PATCH', one, write.patch),
        ]
      : []),
    ...(kind.remove ? [route('DELETE', one, remove.one), route('DELETE', all, remove.all)] : []),
    ...(kind.subresources ?? []).map(({ name, method, access, handler }) =>
      guarded(deps, kind, { method, path: `${one}/${name}`, access, handler }, name),
    ),
  ]
}
