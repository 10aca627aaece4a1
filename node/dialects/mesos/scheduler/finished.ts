/**
 * Stores the status of each finished offer operation until the framework acknowledges it, so that a new leader can
 * resend the status.
 */
import { defineKind, type State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { Call } from '../../../api/operations/operation.ts'
import { idOf } from '../model/executors.ts'
import { frameworkKey } from '../model/frameworks.ts'
import { workloadOfTask } from '../model/names.ts'

const OPERATION_KIND = defineKind<JsonMap>('mesos-operation', 'mesos')
/** The limit on unacknowledged statuses per framework. The oldest is dropped first. */
const STORED_MAX = 1_000

/** Operation ids map to object names in the same way as task ids. */
const nameOf = workloadOfTask

const rowsOf = (state: State, framework: string) =>
  OPERATION_KIND.list(state, framework).toSorted((one, other) => one.modifiedIndex - other.modifiedIndex)

/** Returns the unacknowledged `OperationStatus` messages, oldest first. */
export const finishedOperations = (state: State, framework: string): readonly JsonMap[] =>
  rowsOf(state, framework).map(row => OPERATION_KIND.documentOf(row)!)

export const findFinished = (state: State, framework: string, id: string): JsonMap | null =>
  OPERATION_KIND.read(state, nameOf(framework, id)) ?? null

type Deps = Pick<DialectDeps, 'gateway' | 'operations'>

export const storeFinished = async (
  { gateway, operations }: Deps,
  call: Call,
  framework: string,
  status: JsonMap,
): Promise<void> => {
  const store = operations.store(OPERATION_KIND)
  const stored = rowsOf(gateway.state(), framework)
  for (const { spec } of stored.slice(0, Math.max(0, stored.length + 1 - STORED_MAX)))
    await store.remove(call, spec.name)
  const name = nameOf(framework, idOf(status, 'operation_id'))
  await store.put(call, { name, document: status, owner: frameworkKey(framework) })
}

export const forgetFinished = async (
  { operations }: Deps,
  call: Call,
  framework: string,
  id: string,
): Promise<void> => {
  await operations.store(OPERATION_KIND).remove(call, nameOf(framework, id))
}
