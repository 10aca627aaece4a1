/** Runs of templates that a client asks for. */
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
  run: operation('run workloads', OPERATOR, async (call, { name: asked, parameters }: RunInput) => {
    const { gateway } = deps
    const name = ownName(asked, call.caller)
    const template = gateway.state().workloads.get(name)
    if (template) checkNames(template, parameters)
    const index = await submit(deps, call, { type: 'workload/Run', name, parameters })
    // The entry creates one workload. It may be over and removed by now.
    const run = [...gateway.state().workloads.values()].findLast(({ createdIndex }) => createdIndex === index)
    return { index, run: run?.spec.name ?? name }
  }),
})

/** The state machine refuses them too, and has no guess. */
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
