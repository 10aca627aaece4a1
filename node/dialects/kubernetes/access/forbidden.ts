/** Builds the 403 error for a denied request, with kube-apiserver's wording. */
import { type JsonMap, omitUnset } from '../../../api/manifests/json.ts'
import type { RequestHead } from '../../../api/requests/route.ts'
import { StatusFailure } from '../core/errors.ts'

type RequestedObject = {
  readonly group: string
  /** A resource or subresource, such as `pods` or `pods/exec`. */
  readonly resource: string
  readonly namespace: string | null
  readonly name: string | null
}

const NAMESPACE_SUBRESOURCES = ['status', 'finalize']

/** Parses a request path. Returns null if the path names no resource, as with `/version`. */
const parsePath = (path: string): RequestedObject | null => {
  const [, root, ...parts] = path.split('/').map(decoded)
  const group = root === 'apis' ? (parts.shift() ?? '') : ''
  const [, ...below] = parts
  // A Namespace object is treated as being inside that namespace.
  const namespace = below[0] === 'namespaces' ? (below[1] ?? null) : null
  const isInside = namespace !== null && below.length > 2 && !NAMESPACE_SUBRESOURCES.includes(below[2]!)
  const [plural, name = null, subresource] = isInside ? below.slice(2) : below
  if ((root !== 'api' && root !== 'apis') || !plural) return null
  const resource = subresource === undefined ? plural : `${plural}/${subresource}`
  return { group, resource, namespace, name }
}

/** Decodes percent-encoding. A malformed string is returned unchanged. */
export const decoded = (text: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

const WRITES: Readonly<Record<string, string>> = { POST: 'create', PUT: 'update', PATCH: 'patch' }

const verbOf = ({ method, query }: Pick<RequestHead, 'method' | 'query'>, name: string | null): string => {
  if (method === 'DELETE') return name === null ? 'deletecollection' : 'delete'
  if (method in WRITES) return WRITES[method]!
  if (name !== null) return 'get'
  return query.watch === 'true' || query.watch === '1' ? 'watch' : 'list'
}

/** `why` is appended to kube-apiserver's message unless it is empty. Returns null if the path names no resource. */
export const forbiddenRequest = (
  request: Pick<RequestHead, 'method' | 'path' | 'query'>,
  user: string,
  why = '',
): StatusFailure | null => {
  const target = parsePath(request.path)
  if (target === null) return null
  const { group, resource, namespace, name } = target
  const [plural = ''] = resource.split('/')
  const scope = namespace === null ? 'at the cluster scope' : `in the namespace "${namespace}"`
  const head = `${plural}${group === '' ? '' : `.${group}`}${name === null ? '' : ` "${name}"`}`
  const text = `User "${user}" cannot ${verbOf(request, name)} resource "${resource}" in API group "${group}" ${scope}`
  return new StatusFailure(403, `${head} is forbidden: ${text}${why === '' ? '' : `: ${why}`}`, {
    details: omitUnset({ name, group, kind: plural }) as JsonMap,
  })
}
