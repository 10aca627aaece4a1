/** Signals, pauses and the size of the terminal: the container's engine carries them out, or its node's own runtime. They change no row. */
import { slotKey } from '../../../../../scheduler/index.ts'
import { engineError } from '../../../../api/operations/images/engines.ts'
import { recordAuditEvent } from '../../../../api/operations/operation.ts'
import { openSessionFor, type SessionsDeps } from '../../../../api/operations/sessions.ts'
import { empty } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { Answer } from '../../../../api/requests/route.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import type { DockerDeps } from '../../deps.ts'
import { engineIdOf } from '../../engine.ts'
import { dockerError } from '../../errors.ts'
import { askNode, type EngineQuery, thisNode } from '../../images/engines.ts'
import { answerOn } from '../../other-node.ts'
import type { Container } from '../containers.ts'
import { stateOf } from '../state.ts'
import { versionsOf } from './follow.ts'

const REFUSED = 400

/** `verb`: what stands behind the container's id. Answers as its engine does, with the cluster's id of the container. */
export const byEngine = (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  verb: string,
  parameters: EngineQuery['parameters'] = {},
): Promise<Answer> =>
  answerOn(deps, request, container.pod.node, async () => {
    if (deps.engine === undefined)
      return bySession(deps, request, container, verb, parameters.signal?.[0] ?? '')
    const id = engineIdOf(container)
    const question = { method: 'POST', path: `/containers/${id}/${verb}`, parameters }
    const answer = await askNode(deps, request, thisNode(deps), question)
    if (answer.status < REFUSED) {
      const { workload, slot } = container.pod
      const target = `pod/${slotKey(workload, slot)}`
      if (verb !== 'resize') recordAuditEvent(deps, request, { action: verb, target })
      return empty(answer.status)
    }
    return dockerError(conflict(engineError(answer).replaceAll(id, container.id)), answer.status)
  })

type Deps = SessionsDeps & Pick<DockerDeps, 'node'>

/** `signal`: what `kill` sends. */
export const bySession = async (
  deps: Deps,
  request: ApiRequest,
  container: Container,
  verb: string,
  signal: string,
): Promise<Answer> => {
  const isPaused = stateOf(container) === 'paused'
  switch (verb) {
    case 'kill':
      await steer(deps, request, container, { type: 'signal', signal })
      return empty()
    case 'pause':
    case 'unpause':
      if (isPaused === (verb === 'pause'))
        throw conflict(`Container ${container.id} is ${isPaused ? 'already' : 'not'} paused`)
      await steer(deps, request, container, { type: verb })
      return empty()
    default:
      throw conflict({
        message: `${verb} takes a container engine`,
        why: `node ${deps.node.name} has none, and runs ${container.name} as a command of its machine`,
      })
  }
}

type Act = { readonly type: 'signal'; readonly signal: string } | { readonly type: 'pause' | 'unpause' }

/** On any node, and whatever else is on its way to the container. Resolves once it is sent or done. */
export const steer = async (
  deps: SessionsDeps,
  request: ApiRequest,
  { pod, containerName }: Container,
  act: Act,
): Promise<void> => {
  const { frames } = await openSessionFor(deps, request, { pod: pod.id, container: containerName, ...act })
  for await (const _ of frames);
}

const SEEN_MS_MAX = 3_000

/** Answers once this node's state shows it, because clients look at the container right after. */
export const pauseContainer = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  verb: 'pause' | 'unpause',
): Promise<Answer> => {
  const fromIndex = deps.gateway.state().index
  const answer = await byEngine(deps, request, container, verb)
  if ('connect' in answer || answer.status >= REFUSED) return answer
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(SEEN_MS_MAX)])
  for await (const version of versionsOf(deps.gateway, container, { fromIndex, signal }))
    if (version === null || (stateOf(version) === 'paused') === (verb === 'pause')) break
  return answer
}
