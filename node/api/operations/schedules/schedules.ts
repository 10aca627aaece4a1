/** Starts a run of a scheduled or parameterised workload on demand. */
import type { Workload } from '../../../../scheduler/index.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { nearest } from '../../manifests/nearest.ts'
import { ownName } from '../../requests/access.ts'
import { OPERATOR, type OperationDeps, operation, submit } from '../operation.ts'

export type RunInput = {
  readonly name: string
  readonly parameters: Readonly<Record<string, string>>
}

export const scheduleOperations = (deps: OperationDeps) => ({
  run: operation('run workloads', OPERATOR, async (call, { name: given, parameters }: RunInput) => {
    const { gateway } = deps
    const name = ownName(given, call.caller)
    const template = gateway.state().workloads.get(name)
    if (template) checkNames(template, parameters)
    const index = await submit(deps, call, { type: 'workload/Run', name, parameters })
    // The log entry creates one workload, which may already have finished and been removed.
    const run = [...gateway.state().workloads.values()].findLast(({ createdIndex }) => createdIndex === index)
    return { index, run: run?.spec.name ?? name }
  }),
})

/**
 * Rejects a misspelled parameter with a suggestion. The state machine rejects unknown parameters too, but suggests
 * nothing.
 */
const checkNames = ({ spec }: Workload, given: RunInput['parameters']): void => {
  if (spec.parameters === undefined) return
  const known = Object.keys(spec.parameters)
  for (const key of Object.keys(given)) {
    if (known.includes(key)) continue
    const guess = known.find(each => each.toLowerCase() === key.toLowerCase()) ?? nearest(key, known)
    if (guess === null) continue
    throw invalid({
      message: `${spec.name} has no parameter ${key}`,
      why: `did you mean ${guess}?`,
      try: `tutti dispatch ${spec.name} ${guess}=${given[key]!.length > 40 ? '…' : given[key]}`,
    })
  }
}
