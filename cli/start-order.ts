/** In which order workloads of files start: each after those that it depends on. */
import { Failure } from '../node/diagnostics/errors.ts'
import { inNamespace, namespaceOf } from '../scheduler/index.ts'
import type { FileWorkload } from './workload-yaml.ts'

/** As in the files otherwise. Workloads that depend on each other would all wait for ever: throws E_INVALID. */
export const inStartOrder = (workloads: readonly FileWorkload[]): readonly FileWorkload[] => {
  const byName = new Map(workloads.map(workload => [workload.name, workload]))
  const ordered = new Set<FileWorkload>()
  const add = (workload: FileWorkload, waiting: readonly string[]): void => {
    if (ordered.has(workload)) return
    const { name } = workload
    if (waiting.includes(name))
      throw new Failure('E_INVALID', {
        message: `${[...waiting.slice(waiting.indexOf(name)), name].join(' depends on ')}; nothing was changed`,
        why: 'each of them would wait for the others',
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

/** The workloads that others of the files wait for until they have done their work. */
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
