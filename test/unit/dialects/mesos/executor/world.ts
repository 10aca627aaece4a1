/** Nodes with the real API, on which a framework's tasks launch in its custom executor. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Dialect, DialectDeps } from '../../../../../node/api/dialect.ts'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { empty } from '../../../../../node/api/requests/reply.ts'
import type { ApiRequest } from '../../../../../node/api/requests/request.ts'
import { DIALECTS } from '../../../../../node/dialects/dialects.ts'
import { executorMessages } from '../../../../../node/dialects/mesos/executor/messages.ts'
import { executorTasks } from '../../../../../node/dialects/mesos/executor/tasks.ts'
import { FRAMEWORK_KIND, rowOf } from '../../../../../node/dialects/mesos/model/frameworks.ts'
import type { Task } from '../../../../../node/dialects/mesos/model/task.ts'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'

const folders: string[] = []

export const closeWorlds = async (): Promise<void> => {
  await closeAll()
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true })
}

export const FRAMEWORK = { id: { value: 'fw-1' }, name: 'example', user: 'root' }
export const scalar = (name: string, value: number) => ({ name, type: 'SCALAR', scalar: { value } })
export const EXECUTOR = {
  executor_id: { value: 'minimal' },
  command: { value: 'run-tasks' },
  resources: [scalar('cpus', 0.1), scalar('mem', 32)],
}
export const taskNamed = (id: string, agent = 'peer-ash') => ({
  name: id,
  task_id: { value: id },
  agent_id: { value: agent },
  executor: EXECUTOR,
  resources: [scalar('cpus', 1), scalar('mem', 100)],
})

export const start = async (names: readonly string[] = ['ash']) => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-executors-'))
  folders.push(folder)
  const seen: DialectDeps[] = []
  /** A dialect without routes that captures the dependencies that dialects get. */
  const spy = (deps: DialectDeps): Dialect => {
    seen.push(deps)
    return { name: 'witness', owns: () => false, mount() {}, errorReply: () => empty(500) }
  }
  const { world, apis, remote, tokenFor } = await startApiCluster(
    [...names],
    name => {
      const dataDirectory = join(folder, name)
      mkdirSync(dataDirectory)
      const node = { id: `peer-${name}`, name, version: '0.1.0', runtime: 'fake', startedAtMs: 0 } as const
      return { node: { ...node, dataDirectory } }
    },
    [...DIALECTS, spy],
  )
  let count = 0
  const request = (): ApiRequest =>
    ({
      caller: { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] },
      requestId: `launch-${++count}`,
      signal: new AbortController().signal,
    }) as never
  const [deps] = seen as [DialectDeps]
  await deps.operations.store(FRAMEWORK_KIND).put(request(), rowOf('fw-1', FRAMEWORK))
  const backend = executorTasks(deps)
  const messages = executorMessages(deps)
  const launch = (...tasks: readonly JsonMap[]) => backend.launch(request(), FRAMEWORK, tasks)
  const task = (id: string): Task => backend.find(world.log.state, 'fw-1', id)!
  return { world, apis, remote, tokenFor, seen, deps, backend, messages, request, launch, task }
}
