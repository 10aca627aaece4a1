/**
 * Dispatches an authenticated request: finds its route, authorises it, forwards it if it is for another node, and
 * otherwise brings the state to the required consistency and runs the handler.
 */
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
import type { Params, Route, RouteResult } from '../requests/route.ts'
import type { ErrorReplies } from './errors.ts'
import type { Router } from './router.ts'

const READ_TIMEOUT_MS = 5_000
/**
 * How long an implicit linearizable read waits on a node without a quorum, before the client gets the local state. With
 * a quorum it waits as long as any read, because clients must see their own writes even if a node is slow.
 */
const NO_QUORUM_TIMEOUT_MS = 500

export type DispatchDeps = {
  readonly router: Router
  readonly errorReply: ErrorReplies
  readonly gateway: Gateway
  readonly peers: PeerApi
  readonly node: { readonly id: string; readonly name: string }
  readonly log: Log
  /** Records each request that an authenticated caller was denied. */
  note(event: AuditEvent): void
}

/** Never throws: failures become replies. */
export type Dispatch = (request: ApiRequest) => Promise<RouteResult>

export const createDispatch = (deps: DispatchDeps): Dispatch => {
  const { router, errorReply, gateway, peers, node, log, note } = deps

  const handle = async (request: ApiRequest): Promise<RouteResult> => {
    const match = await router.match(request)
    if (match.type === 'none') throw unknownPath(request)
    if (match.type === 'wrong-method') {
      const allow = match.allowed.join(', ')
      return errorReply(wrongMethod(request, allow), request, { status: 405, headers: { allow } })
    }
    authorise(request, match.route)
    const other = otherNode(request, gateway.state(), node.id)
    if (other !== null) return peers.forward(other, request)
    return handleLocally(request, match.route, match.params)
  }

  const authorise = (request: ApiRequest, { access }: Route): void => {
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

  const handleLocally = async (request: ApiRequest, route: Route, params: Params): Promise<RouteResult> => {
    const isRead = route.method === 'GET' || route.method === 'HEAD'
    if (router.dialectOf(request).freshness === 'client') {
      const consistency = readConsistency(request, 'local')
      if (isRead) await gateway.read(consistency, queryTimeout(request, READ_TIMEOUT_MS))
    } else if (route.isOptimistic && request.query.dryRun === undefined)
      return handleOptimistically(request, route, params)
    else if (route.access.scope !== 'any') await renewState()
    return route.handler(request, params)
  }

  const renewState = (): Promise<unknown> => {
    const timeoutMs = gateway.status().hasQuorum ? READ_TIMEOUT_MS : NO_QUORUM_TIMEOUT_MS
    return gateway.read('linear', timeoutMs).catch(() => undefined)
  }

  /**
   * Runs the handler on the local state first. A stale state may cause a rejection or a 304, so in those cases the
   * handler runs again on the latest state.
   */
  const handleOptimistically = async (
    request: ApiRequest,
    { handler }: Route,
    params: Params,
  ): Promise<RouteResult> => {
    const { index } = gateway.state()
    const first = await Promise.try(handler, request, params).catch(asClientError)
    if (!(first instanceof Failure) && first.status !== NOT_MODIFIED) return first
    await renewState()
    const state = gateway.state()
    // If the log has already decided this request id, that outcome is final.
    if (state.index > index && !state.requests.has(request.requestId)) return handler(request, params)
    if (first instanceof Failure) throw first
    return first
  }

  return async request => {
    const reply = await handle(request).catch(thrown => {
      if (!(thrown instanceof Failure))
        log.error('request failed with an internal error', {
          method: request.method,
          path: request.path,
          error: thrown,
        })
      return errorReply(thrown, request)
    })
    // A forwarded reply already has the headers of the node that served it.
    if (reply.headers['tutti-node'] !== undefined) return reply
    return { ...reply, headers: { ...statusHeaders(gateway, node.name), ...reply.headers } }
  }
}

const NOT_MODIFIED = 304

/** Returns a client error (status below 500), and rethrows anything else, such as a timeout. */
const asClientError = (thrown: unknown): Failure => {
  if (thrown instanceof Failure && ERRORS[thrown.code].status < 500) return thrown
  throw thrown
}

/** Returns the headers that say which node responded and how fresh its state is. */
const statusHeaders = (gateway: Gateway, name: string): Readonly<Record<string, string>> => {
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
    message: `${path} does not allow ${method}`,
    why: `allowed methods: ${allowed}`,
    facts: { method, path },
  })

/**
 * Returns the node that `?node=` names, or null if this node serves the request. A forwarded request is never forwarded
 * again.
 */
const otherNode = (request: ApiRequest, state: State, selfId: string): Peer | null => {
  const name = request.query.node
  if (name === undefined || request.isForwarded) return null
  const node = requireNode(state, name)
  return node.id === selfId ? null : node
}
