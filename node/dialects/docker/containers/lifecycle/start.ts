/** `docker start`: answers when the container runs, or with the reason why it does not. */
import {
  bareName,
  isEnded,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../../scheduler/index.ts'
import { empty } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { conflict, Failure, failureOf, invalid, notFound } from '../../../../diagnostics/errors.ts'
import type { Act, DockerDeps } from '../../deps.ts'
import type { Container } from '../containers.ts'
import { findContainer } from '../find.ts'
import { linksOf } from '../links.ts'
import { isPlain, isSingle } from '../plain.ts'
import { stateOf } from '../state.ts'
import { untilEnded, versionsOf } from './follow.ts'

export const startContainer: Act<[Container]> = async (deps, request, container) => {
  if (['running', 'restarting'].includes(stateOf(container))) return empty(304)
  checkStartable(deps, container)
  const name = container.pod.workload
  const index = await deps.operations.containers.start.run(request, { name })
  const problem = await problemOfStart(deps, request, container, index)
  if (problem === null) return empty()
  await endFailed(deps, request, container).catch(thrown => {
    // With --rm it is removed at once.
    if (failureOf(thrown).code !== 'E_NOT_FOUND') throw thrown
  })
  throw problem
}

/** Other workloads start new pods by themselves. What has ended stays as it was. */
const checkStartable = ({ gateway }: DockerDeps, { name, pod }: Container): void => {
  const workload = gateway.state().workloads.get(pod.workload)
  if (workload !== undefined && (isPlain(workload) || (isSingle(workload) && workload.stopped)))
    return checkLinks(gateway.state(), workload)
  throw conflict({
    message: `${name} cannot be started again`,
    why: `it is a pod of the workload ${pod.workload}, which has others in its place`,
    try: 'tutti restart, or docker service update --force',
  })
}

const checkLinks = (state: State, workload: Workload): void => {
  for (const { alias, workload: target } of linksOf(workload))
    if (!podsOfWorkload(state, target).some(pod => pod.state === 'running'))
      throw conflict(
        `Cannot link to a non running container: /${bareName(target)} AS /${bareName(workload.spec.name)}/${alias}`,
      )
}

/**
 * Stops the container, which would start later otherwise. The start has to be tried first, so this is an entry of its own. If this node dies
 * before, the cluster goes on trying, as after `docker run -d --restart`.
 */
const endFailed = async (deps: DockerDeps, request: ApiRequest, { id, pod }: Container): Promise<void> => {
  const end = { ...request, requestId: `${request.requestId}.stop` }
  const fromIndex = await deps.operations.containers.stop.run(end, { name: pod.workload, graceMs: 0 })
  const now = findContainer(deps.gateway.state(), id, request.caller)
  await untilEnded(deps.gateway, now, { fromIndex, signal: request.signal })
}

/** Null: it has started. `index`: of the command that starts it. */
export const problemOfStart = async (
  { gateway }: DockerDeps,
  { signal }: ApiRequest,
  container: Container,
  index: number,
): Promise<Failure | null> => {
  for await (const version of versionsOf(gateway, container, { fromIndex: index, signal })) {
    if (version === null) return notFound(`No such container: ${container.id}`)
    const { pod, status } = version
    if (pod.createdIndex <= index) {
      const why = whyPending(gateway.state(), version)
      if (why !== null) return new Failure('E_PLACEMENT', why)
      continue
    }
    if (status?.startedAtMs !== undefined || status?.state === 'running') return null
    if (isEnded(pod.state) || (pod.failures ?? 0) > 0) return startFailure(pod.reason ?? 'it has not started')
  }
  return null
}

const whyPending = ({ workloads }: State, { pod }: Container): string | null =>
  workloads.get(pod.workload)?.pending[0]?.reason ?? null

const startFailure = (reason: string): Failure => invalid(reason)
