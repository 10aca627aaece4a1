/**
 * Sandbox paths in the layout of a Mesos agent. Clients get a sandbox path from the state endpoint, and then read the
 * files below it. Pure.
 */
import {
  type ContainerSpec,
  DOWNLOADS_FOLDER,
  type Pod,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { invalid, notFound } from '../../../diagnostics/errors.ts'
import { type ExecutorKey, executorsOf, idOf } from '../model/executors.ts'
import { containerOfTask } from '../model/names.ts'
import { rowOfTask } from '../tasks/document.ts'

const ROOT = '/var/lib/mesos'
const LATEST = 'latest'
/** Linux's PATH_MAX. It also bounds the quadratic backtracking of the `PATH` pattern. */
const PATH_LENGTH_MAX = 4_096
const PATH =
  /\/frameworks\/([^/]+)\/executors\/([^/]+)\/runs\/([^/]+)(?:\/tasks\/([^/]+)(?=\/|$))?((?:\/[^/]+)*)\/?$/

/** Returns the `directory` that the state endpoint reports. A task without a custom executor uses its task id as `executorId`. */
export const sandboxPath = ({ agentId, framework, executorId }: ExecutorKey): string =>
  `${ROOT}/slaves/${agentId}/frameworks/${framework}/executors/${executorId}/runs/${LATEST}`

export type SandboxFile = {
  readonly pod: Pod
  readonly container: string
  /** The sandbox directory inside the container. */
  readonly folder: string
  /** The path relative to the sandbox, without a leading slash. Empty for the sandbox itself. */
  readonly file: string
}

type Owner = { readonly workload: Workload; readonly container: string }

const findOwner = (state: State, framework: string, executorId: string, taskId: string): Owner | null => {
  const named = executorsOf(state, framework).findLast(
    ({ row }) => idOf(row.info, 'executor_id') === executorId,
  )
  const own = named && state.workloads.get(named.name)
  if (own !== undefined) return { workload: own, container: 'executor' }
  const task = rowOfTask(state, framework, taskId)
  return task === null ? null : { workload: task.row, container: containerOfTask(taskId) }
}

/**
 * Resolves a sandbox path. Throws E_INVALID if it is too long, and E_NOT_FOUND if the sandbox is missing or in a
 * namespace that the caller may not see.
 */
export const findFile = (state: State, path: string, caller: Caller): SandboxFile => {
  if (path.length > PATH_LENGTH_MAX) throw invalid(`a path has at most ${PATH_LENGTH_MAX} characters`)
  if (path.split('/').includes('..')) throw notFound(`${path} is outside of the sandbox`)
  const [, framework = '', executorId = '', run = '', taskId = executorId, rest = ''] = PATH.exec(path) ?? []
  const found = findOwner(state, framework, executorId, taskId)
  const owner = found !== null && isOwn(found.workload.spec.name, caller) ? found : null
  const pods = owner === null ? [] : podsOfWorkload(state, owner.workload.spec.name)
  const pod = run === LATEST ? pods.at(-1) : pods.find(({ id }) => id === run)
  if (owner === null || pod === undefined)
    throw notFound({
      message: `there is no sandbox for ${path}`,
      why: 'its task was never started, or was removed with its files',
      try: sandboxPath({ agentId: 'AGENT', framework: 'FRAMEWORK', executorId: 'EXECUTOR_OR_TASK' }),
    })
  const { workload, container } = owner
  const spec: ContainerSpec | undefined = workload.spec.pod.containers.find(({ name }) => name === container)
  return { pod, container, folder: spec?.image === null ? '' : DOWNLOADS_FOLDER, file: rest.slice(1) }
}
