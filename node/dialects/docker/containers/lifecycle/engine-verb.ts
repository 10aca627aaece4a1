/**
 * Kill, pause, unpause and resize. The container's engine performs these actions, or the node's process runtime if
 * there is no engine. They do not change the desired state.
 */

import { slotKey } from '../../../../../scheduler/index.ts'
import { engineError } from '../../../../api/operations/images/engines.ts'
import { recordAuditEvent } from '../../../../api/operations/operation.ts'
import { openSessionFor, type SessionsDeps } from '../../../../api/operations/sessions.ts'
import { empty } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { RouteResult } from '../../../../api/requests/route.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import { engineIdOf } from '../../engine/proxy.ts'
import { type EngineQuery, queryNode, thisNode } from '../../engine/query.ts'
import type { Container } from '../../model/containers.ts'
import { stateOf } from '../../model/state.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { dockerError } from '../../protocol/errors.ts'
import { serveOn } from '../../protocol/forward.ts'
import { watchContainer } from './watch.ts'

const ERROR_STATUS_MIN = 400

/**
 * `verb` is the path segment after the container ID. Returns the engine's response, with the engine's container ID
 * replaced by the cluster's.
 */
export const byEngine = (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  verb: string,
  parameters: EngineQuery['parameters'] = {},
): Promise<RouteResult> =>
  serveOn(deps, request, container.pod.node, async () => {
    if (deps.engine === undefined)
      return bySession(deps, request, container, verb, parameters.signal?.[0] ?? '')
    const id = engineIdOf(container)
    const query = { method: 'POST', path: `/containers/${id}/${verb}`, parameters }
    const reply = await queryNode(deps, request, thisNode(deps), query)
    if (reply.status < ERROR_STATUS_MIN) {
      const { workload, slot } = container.pod
      const target = `pod/${slotKey(workload, slot)}`
      if (verb !== 'resize') recordAuditEvent(deps, request, { action: verb, target })
      return empty(reply.status)
    }
    return dockerError(conflict(engineError(reply).replaceAll(id, container.id)), reply.status)
  })

type Deps = SessionsDeps & Pick<DockerDeps, 'node'>

/** Performs the action through a runtime session, on a node without an engine. `signal` is used only by `kill`. */
export const bySession = async (
  deps: Deps,
  request: ApiRequest,
  container: Container,
  verb: string,
  signal: string,
): Promise<RouteResult> => {
  const isPaused = stateOf(container) === 'paused'
  switch (verb) {
    case 'kill':
      await sendControl(deps, request, container, { type: 'signal', signal })
      return empty()
    case 'pause':
    case 'unpause':
      if (isPaused === (verb === 'pause'))
        throw conflict(`Container ${container.id} is ${isPaused ? 'already' : 'not'} paused`)
      await sendControl(deps, request, container, { type: verb })
      return empty()
    default:
      throw conflict({
        message: `${verb} requires a container engine`,
        why: `node ${deps.node.name} has none, and runs ${container.name} as a host process`,
      })
  }
}

type Control = { readonly type: 'signal'; readonly signal: string } | { readonly type: 'pause' | 'unpause' }

/**
 * Signals, pauses or unpauses a container on any node, independently of other pending operations on it. Resolves once
 * the signal is sent or the action is done.
 */
export const sendControl = async (
  deps: SessionsDeps,
  request: ApiRequest,
  { pod, containerName }: Container,
  act: Control,
): Promise<void> => {
  const { frames } = await openSessionFor(deps, request, { pod: pod.id, container: containerName, ...act })
  for await (const _ of frames);
}

const SEEN_MS_MAX = 3_000

/**
 * Responds once this node's state shows the change (or after a timeout), because clients inspect the container right
 * afterwards.
 */
export const pauseContainer = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  verb: 'pause' | 'unpause',
): Promise<RouteResult> => {
  const fromIndex = deps.gateway.state().index
  const reply = await byEngine(deps, request, container, verb)
  if ('connect' in reply || reply.status >= ERROR_STATUS_MIN) return reply
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(SEEN_MS_MAX)])
  for await (const version of watchContainer(deps.gateway, container, { fromIndex, signal }))
    if (version === null || (stateOf(version) === 'paused') === (verb === 'pause')) break
  return reply
}
