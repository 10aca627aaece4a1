/** The paths of sandboxes, as Mesos' agents have them. Clients take them from the state, and read what is below. Pure. */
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
import { executorsOf, idOf } from '../executor/rows.ts'
import { rowOfTask } from '../tasks/document.ts'
import { containerOfTask } from '../tasks/names.ts'

type Place = {
  readonly agentId: string
  readonly framework: string
  /** Of a task without an executor of its own: the id of the task. */
  readonly executorId: string
}

const ROOT = '/var/lib/mesos'
const LATEST = 'latest'
/** As Linux. It also bounds the backtracking of PATH, which is quadratic. */
const PATH_LENGTH_MAX = 4_096
const PATH =
  /\/frameworks\/([^/]+)\/executors\/([^/]+)\/runs\/([^/]+)(?:\/tasks\/([^/]+)(?=\/|$))?((?:\/[^/]+)*)\/?$/

/** `directory` of a task or an executor, in the state that clients read. */
export const sandboxPath = ({ agentId, framework, executorId }: Place): string =>
  `${ROOT}/slaves/${agentId}/frameworks/${framework}/executors/${executorId}/runs/${LATEST}`

export type SandboxFile = {
  readonly pod: Pod
  readonly container: string
  /** Of the sandbox, as the container has it. */
  readonly folder: string
  /** Below the sandbox, without a slash at the start. Empty: the sandbox itself. */
  readonly file: string
}

type Program = { readonly workload: Workload; readonly container: string }

const programOf = (state: State, framework: string, executorId: string, taskId: string): Program | null => {
  const named = executorsOf(state, framework).findLast(
    ({ row }) => idOf(row.info, 'executor_id') === executorId,
  )
  const own = named && state.workloads.get(named.name)
  if (own !== undefined) return { workload: own, container: 'executor' }
  const task = rowOfTask(state, framework, taskId)
  return task === null ? null : { workload: task.row, container: containerOfTask(taskId) }
}

/** Throws E_NOT_FOUND, also for a sandbox in a namespace that the caller may not see, and E_INVALID. */
export const findFile = (state: State, path: string, caller: Caller): SandboxFile => {
  if (path.length > PATH_LENGTH_MAX) throw invalid(`a path has at most ${PATH_LENGTH_MAX} characters`)
  if (path.split('/').includes('..')) throw notFound(`${path} is outside of the sandbox`)
  const [, framework = '', executorId = '', run = '', taskId = executorId, rest = ''] = PATH.exec(path) ?? []
  const found = programOf(state, framework, executorId, taskId)
  const program = found !== null && isOwn(found.workload.spec.name, caller) ? found : null
  const pods = program === null ? [] : podsOfWorkload(state, program.workload.spec.name)
  const pod = run === LATEST ? pods.at(-1) : pods.find(({ id }) => id === run)
  if (program === null || pod === undefined)
    throw notFound({
      message: `there is no sandbox for ${path}`,
      why: 'its task was never started, or was removed with its files',
      try: sandboxPath({ agentId: 'AGENT', framework: 'FRAMEWORK', executorId: 'EXECUTOR_OR_TASK' }),
    })
  const { workload, container } = program
  const spec: ContainerSpec | undefined = workload.spec.pod.containers.find(({ name }) => name === container)
  return { pod, container, folder: spec?.image === null ? '' : DOWNLOADS_FOLDER, file: rest.slice(1) }
}
