/** The routes for a single image. They use a wildcard path, because image names may contain any number of slashes. */

import {
  type ImageDocument,
  inspectedImage,
  withClusterId,
} from '../../../api/operations/images/documents.ts'
import { engineError, localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import { CLUSTER_OPERATOR, OPERATOR, VIEWER } from '../../../api/operations/operation.ts'
import { checkCaller } from '../../../api/requests/access.ts'
import { empty, json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Method, Route } from '../../../api/requests/route.ts'
import { Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { familiarName } from '../../../images/names.ts'
import { callEngine, replyOf } from '../engine/proxy.ts'
import { queryNode } from '../engine/query.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { serveOn } from '../protocol/forward.ts'
import { boolOf } from '../protocol/parameters.ts'
import { type ClientApi, clientApiOf } from '../protocol/versions.ts'
import { inspectedFor } from './by-version.ts'
import { tagHere } from './ensure-image.ts'
import { getImage } from './find.ts'
import { recordImage, saveNames } from './finish.ts'
import { pushImage } from './push.ts'
import { removeImage } from './remove.ts'
import { saveImages } from './save.ts'

type Verb = Act<[name: string]>

const history: Verb = async (deps, request, name) => {
  const { node, localId } = await getImage(deps, request, name)
  const path = `/images/${localId}/history${queryOf(request.parameters)}`
  return serveOn(deps, request, node.id, async () =>
    replyOf(await callEngine(localEngine(deps, 'docker history'), request, { path })),
  )
}

const tag: Verb = async (deps, request, name) => {
  checkCaller(request.caller, 'name images', CLUSTER_OPERATOR)
  const { node, image, localId } = await getImage(deps, request, name)
  return serveOn(deps, request, node.id, async () => {
    const { repo = '', tag: text = '' } = request.query
    const given = text === '' ? repo : `${repo}:${text}`
    await tagHere(deps, request, localId, given)
    await saveNames(deps, request, [given])
    await recordImage(deps, request, 'tag', { name: familiarName(given), id: image.Id })
    return empty(201)
  })
}

type Platform = { readonly os: string; readonly architecture: string; readonly variant?: string }

const inspectImage = async (deps: DockerDeps, request: ApiRequest, name: string): Promise<Reply> => {
  const client = clientApiOf(request)
  const details = parseDetails(request, client)
  const { node, image, localId } = await getImage(deps, request, name).catch(thrown => {
    // Docker's message has the name twice.
    const isRefused = thrown instanceof Failure && ['E_NOT_FOUND', 'E_INVALID'].includes(thrown.code)
    throw isRefused ? new Failure(thrown.code, `no such image: ${name}: ${thrown.message}`) : thrown
  })
  if (details === null) return json(inspectedFor(image, client))
  const { platform, parameters } = details
  const reply = await queryNode(deps, request, node, {
    method: 'GET',
    path: `/images/${localId}/json`,
    parameters,
  })
  if (reply.status !== 200)
    throw new Failure(reply.status === 404 ? 'E_NOT_FOUND' : 'E_RUNTIME_UNAVAILABLE', engineError(reply))
  const exact = reply.document as ImageDocument & { readonly Os?: string; readonly Architecture?: string }
  // Older engines have one platform for each image, and ignore the parameter.
  const own = `${exact.Os}/${exact.Architecture}`
  const requested = platform === null ? own : `${platform.os}/${platform.architecture}`
  if (own !== requested)
    throw notFound(
      `image with reference ${name} was found but its platform (${own}) does not match the specified platform (${requested})`,
    )
  return json(inspectedFor(inspectedImage(deps.gateway.state(), withClusterId(exact)), client))
}

type Details = {
  readonly platform: Platform | null
  readonly parameters: Readonly<Record<string, readonly string[]>>
}

/** Parses `manifests` and `platform`. Returns null if neither is set. Throws E_INVALID with Docker's wording. */
const parseDetails = (request: ApiRequest, { isBelow }: ClientApi): Details | null => {
  const hasManifests = !isBelow('1.48') && boolOf(request, 'manifests')
  const text = isBelow('1.49') ? '' : (request.query.platform ?? '')
  if (hasManifests && text !== '')
    throw invalid('conflicting options: manifests and platform options cannot both be set')
  if (text !== '') return { platform: parsePlatform(text), parameters: { platform: [text] } }
  return hasManifests ? { platform: null, parameters: { manifests: ['1'] } } : null
}

const parsePlatform = (text: string): Platform => {
  let platform: Partial<Platform> | null
  try {
    platform = JSON.parse(text)
  } catch {
    throw invalid(`failed to parse platform: ${text.slice(0, 100)}`)
  }
  const { os, architecture } = platform ?? {}
  if (typeof os === 'string' && typeof architecture === 'string' && os !== '' && architecture !== '')
    return { os, architecture }
  throw invalid('both OS and Architecture must be provided')
}

const VERBS: Readonly<Record<string, Verb>> = {
  'GET json': inspectImage,
  'GET history': history,
  'GET get': (deps, request, name) => saveImages(deps, request, [name]),
  'POST tag': tag,
  'POST push': pushImage,
}

const PATH = /^(?:\/v\d+\.\d+)?\/images\/(.+)$/

const subpathOf = ({ path }: ApiRequest): string => decodeURIComponent(PATH.exec(path)?.[1] ?? '')

export const oneImageRoutes = (deps: DockerDeps): readonly Route[] => {
  const route = (method: Method, access: Route['access']): Route => ({
    method,
    path: '/images/*',
    access,
    handler(request) {
      const [, name = '', verb = ''] = /^(.+)\/([a-z]+)$/.exec(subpathOf(request)) ?? []
      const key = `${method} ${verb}`
      const act = Object.hasOwn(VERBS, key) ? VERBS[key] : undefined
      if (act === undefined) throw notFound('page not found')
      return act(deps, request, name)
    },
  })
  return [
    route('GET', VIEWER),
    route('POST', OPERATOR),
    {
      method: 'DELETE',
      path: '/images/*',
      access: OPERATOR,
      handler: request => removeImage(deps, request, subpathOf(request)),
    },
  ]
}
