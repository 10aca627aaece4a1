/** Operations that have changed something, kept as stored objects until their framework acknowledges them. Any later leader knows them. */
import { defineKind, type State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { Call } from '../../../api/operations/operation.ts'
import { idOf } from '../executor/rows.ts'
import { workloadOfTask } from '../tasks/names.ts'
import { frameworkKey } from './frameworks.ts'

const OPERATION_KIND = defineKind<JsonMap>('mesos-operation', 'mesos')
/** Of a framework that acknowledges nothing. The oldest is forgotten first. */
const KEPT_MAX = 1_000

/** The ids of operations become names as those of tasks do. */
const nameOf = workloadOfTask

const rowsOf = (state: State, framework: string) =>
  OPERATION_KIND.list(state, framework).toSorted((one, other) => one.modifiedIndex - other.modifiedIndex)

/** `OperationStatus` of each, the oldest first. */
export const finishedOperations = (state: State, framework: string): readonly JsonMap[] =>
  rowsOf(state, framework).map(row => OPERATION_KIND.documentOf(row)!)

export const findFinished = (state: State, framework: string, id: string): JsonMap | null =>
  OPERATION_KIND.read(state, nameOf(framework, id)) ?? null

type Deps = Pick<DialectDeps, 'gateway' | 'operations'>

export const keepFinished = async (
  { gateway, operations }: Deps,
  call: Call,
  framework: string,
  status: JsonMap,
): Promise<void> => {
  const store = operations.store(OPERATION_KIND)
  const known = rowsOf(gateway.state(), framework)
  for (const { spec } of known.slice(0, Math.max(0, known.length + 1 - KEPT_MAX)))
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
