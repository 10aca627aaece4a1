/** Where an executor calls its agent. */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, notFound } from '../../../diagnostics/errors.ts'
import { ownRequest, replyText } from '../../../peers/forwarding.ts'
import { EXECUTOR_PATH } from './tokens.ts'

export const ENDPOINT_PATH = `${EXECUTOR_PATH}/endpoint`

/** Where executors that run on this node call it. */
export const ownEndpoint = async ({ processAddress }: DialectDeps): Promise<string> => {
  if (processAddress !== undefined) return processAddress()
  throw conflict('this node takes no calls of executors')
}

export const agentEndpoints = (
  deps: DialectDeps,
): ((request: ApiRequest, agentId: string) => Promise<string>) => {
  const { gateway, node, peers } = deps

  /** By the signal of each call: its tasks ask an agent once, because a connection takes few requests at a time. */
  const endpoints = new WeakMap<AbortSignal, Map<string, Promise<string>>>()

  /** Of the node that is to run the executor. */
  const endpointOf = (request: ApiRequest, agentId: string): Promise<string> => {
    const known = endpoints.get(request.signal) ?? new Map<string, Promise<string>>()
    endpoints.set(request.signal, known)
    const endpoint = known.get(agentId) ?? askEndpoint(request, agentId)
    known.set(agentId, endpoint)
    return endpoint
  }

  const askEndpoint = async (request: ApiRequest, agentId: string): Promise<string> => {
    if (agentId === node.id) return ownEndpoint(deps)
    const agent = gateway.state().nodes.get(agentId as NodeId)
    if (agent === undefined) throw notFound({ message: `there is no agent ${agentId}`, try: 'a new offer' })
    const { caller, requestId, signal } = request
    const head = { method: 'POST', path: ENDPOINT_PATH, caller, requestId: `${requestId}.endpoint`, signal }
    const reply = await peers.forward(agent, ownRequest(head))
    const text = await replyText(reply)
    if (reply.status !== 200) throw conflict(`the agent ${agent.name} takes no executors: ${text}`)
    return (JSON.parse(text) as { readonly endpoint: string }).endpoint
  }

  return endpointOf
}
