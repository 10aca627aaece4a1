/** Operations that have changed something, kept as stored objects until their framework acknowledges them. Any later leader knows them. */
import type { State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { Call } from '../../../api/operations/operation.ts'
import { DIALECT, idOf, read, rowsWith } from '../executor/rows.ts'
import { workloadOfTask } from '../tasks/names.ts'
import { frameworkKey } from './frameworks.ts'

const OPERATION = 'mesos-operation'
/** Of a framework that acknowledges nothing. The oldest is forgotten first. */
const KEPT_MAX = 1_000

/** The ids of operations become names as those of tasks do. */
const nameOf = workloadOfTask

const rowsOf = (state: State, framework: string) =>
  rowsWith<JsonMap>(state, OPERATION, framework).toSorted(
    (one, other) => one.object.modifiedIndex - other.object.modifiedIndex,
  )

/** `OperationStatus` of each, the oldest first. */
export const finishedOperations = (state: State, framework: string): readonly JsonMap[] =>
  rowsOf(state, framework).map(({ row }) => row)

export const findFinished = ({ objects }: State, framework: string, id: string): JsonMap | null => {
  const object = objects.get(`${OPERATION}/${nameOf(framework, id)}`)
  return object === undefined ? null : read<JsonMap>(object).row
}

type Deps = Pick<DialectDeps, 'gateway' | 'operations'>

export const keepFinished = async (
  { gateway, operations: { objects } }: Deps,
  call: Call,
  framework: string,
  status: JsonMap,
): Promise<void> => {
  const known = rowsOf(gateway.state(), framework)
  for (const { name } of known.slice(0, Math.max(0, known.length + 1 - KEPT_MAX)))
    await objects.remove.run(call, { kind: OPERATION, name })
  await objects.put.run(call, {
    kind: OPERATION,
    name: nameOf(framework, idOf(status, 'operation_id')),
    labels: {},
    lock: null,
    manifest: { dialect: DIALECT, text: JSON.stringify(status) },
    owner: frameworkKey(framework),
  })
}

export const forgetFinished = async (
  { operations: { objects } }: Deps,
  call: Call,
  framework: string,
  id: string,
): Promise<void> => {
  await objects.remove.run(call, { kind: OPERATION, name: nameOf(framework, id) })
}
