/** Orders the workloads of files so that each starts after its dependencies. */
import { Failure } from '../node/diagnostics/errors.ts'
import { inNamespace, namespaceOf } from '../scheduler/index.ts'
import type { FileWorkload } from './workload-yaml.ts'

/** A topological sort that otherwise keeps the file order. Throws E_INVALID for a dependency cycle. */
export const inStartOrder = (workloads: readonly FileWorkload[]): readonly FileWorkload[] => {
  const byName = new Map(workloads.map(workload => [workload.name, workload]))
  const ordered = new Set<FileWorkload>()
  const add = (workload: FileWorkload, waiting: readonly string[]): void => {
    if (ordered.has(workload)) return
    const { name } = workload
    if (waiting.includes(name))
      throw new Failure('E_INVALID', {
        message: `${[...waiting.slice(waiting.indexOf(name)), name].join(' depends on ')}; nothing was changed`,
        why: 'a dependency cycle: each would wait for the others',
        try: 'remove one of these dependencies',
      })
    for (const other of dependenciesOf(workload)) {
      const found = byName.get(other)
      if (found !== undefined) add(found, [...waiting, name])
    }
    ordered.add(workload)
  }
  for (const workload of workloads) add(workload, [])
  return [...ordered]
}

/** The names of the workloads that others list in `dependsOnSuccess`. */
export const awaitedToSucceed = (workloads: readonly FileWorkload[]): ReadonlySet<string> =>
  new Set(workloads.flatMap(workload => namesOf(workload, 'dependsOnSuccess')))

const dependenciesOf = (workload: FileWorkload): readonly string[] => [
  ...namesOf(workload, 'dependsOn'),
  ...namesOf(workload, 'dependsOnSuccess'),
]

const namesOf = (
  { name, value }: FileWorkload,
  field: 'dependsOn' | 'dependsOnSuccess',
): readonly string[] => {
  const { [field]: names = [] } = value as Readonly<Record<string, string | readonly string[] | undefined>>
  return [names].flat().map(other => inNamespace(namespaceOf(name), other))
}
