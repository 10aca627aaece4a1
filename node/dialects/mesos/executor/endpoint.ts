/** Finds the agent endpoint: the address at which a custom executor calls the node that runs it. */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, notFound } from '../../../diagnostics/errors.ts'
import { ownRequest, replyText } from '../../../peers/forwarding.ts'
import { EXECUTOR_PATH } from './tokens.ts'

export const ENDPOINT_PATH = `${EXECUTOR_PATH}/endpoint`

/**
 * Returns the address at which executors on this node reach the executor API. Throws E_CONFLICT if the node has none.
 */
export const ownEndpoint = async ({ processAddress }: DialectDeps): Promise<string> => {
  if (processAddress !== undefined) return processAddress()
  throw conflict('this node does not serve the executor API')
}

export const agentEndpoints = (
  deps: DialectDeps,
): ((request: ApiRequest, agentId: string) => Promise<string>) => {
  const { gateway, node, peers } = deps

  /**
   * Caches endpoints per request, keyed by its signal. All tasks of a request share one lookup per agent, because a
   * peer connection allows few concurrent requests.
   */
  const endpoints = new WeakMap<AbortSignal, Map<string, Promise<string>>>()

  /** Returns the endpoint of the agent that will run the executor. */
  const endpointOf = (request: ApiRequest, agentId: string): Promise<string> => {
    const cache = endpoints.get(request.signal) ?? new Map<string, Promise<string>>()
    endpoints.set(request.signal, cache)
    const endpoint = cache.get(agentId) ?? fetchEndpoint(request, agentId)
    cache.set(agentId, endpoint)
    return endpoint
  }

  const fetchEndpoint = async (request: ApiRequest, agentId: string): Promise<string> => {
    if (agentId === node.id) return ownEndpoint(deps)
    const agent = gateway.state().nodes.get(agentId as NodeId)
    if (agent === undefined) throw notFound({ message: `there is no agent ${agentId}`, try: 'a new offer' })
    const { caller, requestId, signal } = request
    const head = { method: 'POST', path: ENDPOINT_PATH, caller, requestId: `${requestId}.endpoint`, signal }
    const reply = await peers.forward(agent, ownRequest(head))
    const text = await replyText(reply)
    if (reply.status !== 200) throw conflict(`the agent ${agent.name} cannot run executors: ${text}`)
    return (JSON.parse(text) as { readonly endpoint: string }).endpoint
  }

  return endpointOf
}
