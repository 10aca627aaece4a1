/** `docker start`: responds once the container runs, or with the reason why it cannot start. */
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
import type { Container } from '../../model/containers.ts'
import { findContainer } from '../../model/find.ts'
import { isPlain, isSingle } from '../../model/plain.ts'
import { stateOf } from '../../model/state.ts'
import type { Act, DockerDeps } from '../../protocol/deps.ts'
import { linksOf } from '../links.ts'
import { untilEnded, watchContainer } from './watch.ts'

export const startContainer: Act<[Container]> = async (deps, request, container) => {
  if (['running', 'restarting'].includes(stateOf(container))) return empty(304)
  checkStartable(deps, container)
  const name = container.pod.workload
  const index = await deps.operations.containers.start.run(request, { name })
  const problem = await awaitStart(deps, request, container, index)
  if (problem === null) return empty()
  await stopFailed(deps, request, container).catch(thrown => {
    // With --rm, the failed container is already removed.
    if (failureOf(thrown).code !== 'E_NOT_FOUND') throw thrown
  })
  throw problem
}

/**
 * Only a plain container (one from `docker create`) or a stopped single-pod service can be started. Other workloads
 * replace their terminated pods automatically.
 */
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
 * Stops a container that failed to start, so that it does not start later. This is a separate log entry, because the
 * start must be attempted first. If this node crashes in between, the cluster keeps retrying, as after
 * `docker run -d --restart`.
 */
const stopFailed = async (deps: DockerDeps, request: ApiRequest, { id, pod }: Container): Promise<void> => {
  const end = { ...request, requestId: `${request.requestId}.stop` }
  const fromIndex = await deps.operations.containers.stop.run(end, { name: pod.workload, graceMs: 0 })
  const now = findContainer(deps.gateway.state(), id, request.caller)
  await untilEnded(deps.gateway, now, { fromIndex, signal: request.signal })
}

/** Waits for the start, and returns its failure or null on success. `index` is the log index of the start command. */
export const awaitStart = async (
  { gateway }: DockerDeps,
  { signal }: ApiRequest,
  container: Container,
  index: number,
): Promise<Failure | null> => {
  for await (const version of watchContainer(gateway, container, { fromIndex: index, signal })) {
    if (version === null) return notFound(`No such container: ${container.id}`)
    const { pod, status } = version
    if (pod.createdIndex <= index) {
      const why = pendingReason(gateway.state(), version)
      if (why !== null) return new Failure('E_PLACEMENT', why)
      continue
    }
    if (status?.startedAtMs !== undefined || status?.state === 'running') return null
    if (isEnded(pod.state) || (pod.failures ?? 0) > 0) return invalid(pod.reason ?? 'it has not started')
  }
  return null
}

const pendingReason = ({ workloads }: State, { pod }: Container): string | null =>
  workloads.get(pod.workload)?.pending[0]?.reason ?? null
