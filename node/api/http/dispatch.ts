/** From an authenticated request to its reply: route, role, which node answers, and freshness. */
import type { State } from '../../../scheduler/index.ts'
import { ERRORS, Failure, notFound } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Peer } from '../../peers/peer.ts'
import type { PeerApi } from '../../peers/peer-api.ts'
import type { AuditEvent } from '../audit-writer.ts'
import { readConsistency } from '../gateway/consistency.ts'
import type { Gateway } from '../gateway/gateway.ts'
import { checkAccess } from '../requests/access.ts'
import { requireNode } from '../requests/names.ts'
import { type ApiRequest, authorOf, queryTimeout } from '../requests/request.ts'
import type { Answer, Params, Route } from '../requests/route.ts'
import type { ErrorReplies } from './errors.ts'
import type { Router } from './router.ts'

const READ_TIMEOUT_MS = 5_000
/** For the newest state that a client expects but did not ask for. After that, it gets the state of this node. */
const NEWEST_TIMEOUT_MS = 500

export type DispatchDeps = {
  readonly router: Router
  readonly errorReply: ErrorReplies
  readonly gateway: Gateway
  readonly peers: PeerApi
  readonly node: { readonly id: string; readonly name: string }
  readonly log: Log
  /** Records each request that a known caller was not allowed. */
  note(sighting: AuditEvent): void
}

/** Never throws: failures become replies. */
export type Dispatch = (request: ApiRequest) => Promise<Answer>

export const createDispatch = (deps: DispatchDeps): Dispatch => {
  const { router, errorReply, gateway, peers, node, log, note } = deps

  const answer = async (request: ApiRequest): Promise<Answer> => {
    const match = await router.match(request)
    if (match.type === 'none') throw unknownPath(request)
    if (match.type === 'wrong-method') {
      const allow = match.allowed.join(', ')
      return errorReply(wrongMethod(request, allow), request, { status: 405, headers: { allow } })
    }
    admit(request, match.route)
    const other = otherNode(request, gateway.state(), node.id)
    if (other !== null) return peers.forward(other, request)
    return answerHere(request, match.route, match.params)
  }

  const admit = (request: ApiRequest, { access }: Route): void => {
    try {
      checkAccess(request, access)
    } catch (thrown) {
      const action = `${request.method} ${request.path}`
      note({
        trail: 'tried',
        ...authorOf(request.caller),
        action,
        target: '',
        detail: '',
        outcome: 'E_FORBIDDEN',
      })
      throw thrown
    }
  }

  const answerHere = async (request: ApiRequest, route: Route, params: Params): Promise<Answer> => {
    const isRead = route.method === 'GET' || route.method === 'HEAD'
    if (router.dialectOf(request).freshness === 'client') {
      const consistency = readConsistency(request, 'local')
      if (isRead) await gateway.read(consistency, queryTimeout(request, READ_TIMEOUT_MS))
    } else if (route.isOptimistic) return answerOptimistically(request, route, params)
    else if (route.access.scope !== 'any') await renewState()
    return route.handler(request, params)
  }

  const renewState = (): Promise<unknown> => gateway.read('linear', NEWEST_TIMEOUT_MS).catch(() => undefined)

  /** An old state may be the reason for a refusal, or hide that there is something to change. */
  const answerOptimistically = async (
    request: ApiRequest,
    { handler }: Route,
    params: Params,
  ): Promise<Answer> => {
    const { index } = gateway.state()
    const first = await Promise.try(handler, request, params).catch(refusalOf)
    if (!(first instanceof Failure) && first.status !== NOT_MODIFIED) return first
    await renewState()
    const state = gateway.state()
    // What the log has decided stays so.
    if (state.index > index && !state.requests.has(request.requestId)) return handler(request, params)
    if (first instanceof Failure) throw first
    return first
  }

  return async request => {
    const reply = await answer(request).catch(thrown => {
      if (!(thrown instanceof Failure))
        log.error('request failed by a bug', { method: request.method, path: request.path, error: thrown })
      return errorReply(thrown, request)
    })
    // The reply of another node has that node's headers.
    if (reply.headers['tutti-node'] !== undefined) return reply
    return { ...reply, headers: { ...standing(gateway, node.name), ...reply.headers } }
  }
}

const NOT_MODIFIED = 304

/** Throws what is no refusal, such as a timeout. */
const refusalOf = (thrown: unknown): Failure => {
  if (thrown instanceof Failure && ERRORS[thrown.code].status < 500) return thrown
  throw thrown
}

/** Which node answers, and how fresh its state is. */
const standing = (gateway: Gateway, name: string): Readonly<Record<string, string>> => {
  const { index } = gateway.state()
  const { term, ageMs } = gateway.status()
  return {
    'tutti-index': String(index),
    'tutti-term': String(term),
    ...(ageMs === null ? {} : { 'tutti-age-ms': String(Math.round(ageMs)) }),
    'tutti-node': name,
  }
}

const unknownPath = ({ method, path }: ApiRequest): Failure =>
  notFound({
    message: `there is no ${method} ${path}`,
    why: 'the native API is below /tutti/v1/',
    facts: { method, path },
  })

const wrongMethod = ({ method, path }: ApiRequest, allowed: string): Failure =>
  new Failure('E_USAGE', {
    message: `${path} does not take ${method}`,
    why: `it takes ${allowed}`,
    facts: { method, path },
  })

/** The node that `?node=` names; null: this one. A forwarded request is not forwarded again. */
const otherNode = (request: ApiRequest, state: State, selfId: string): Peer | null => {
  const name = request.query.node
  if (name === undefined || request.isForwarded) return null
  const node = requireNode(state, name)
  return node.id === selfId ? null : node
}
