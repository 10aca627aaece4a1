/** Garbage-collects the stored copies of local files that no version of any workload mounts. */

import { hasCode } from '../../../node/diagnostics/errors.ts'
import type { ConfigView } from '../../../node/dialects/native/schema/configs.ts'
import type { Client } from '../../client/client.ts'
import type { ComposeProject } from '../read-compose.ts'
import { FILES_LABEL } from './stored-files.ts'

/** `configs`: all configs and secrets in the cluster. `workloads`: the names of the project's deployed workloads. */
export const removeUnusedFiles = async (
  project: ComposeProject,
  { configs, workloads }: { readonly configs: readonly ConfigView[]; readonly workloads: readonly string[] },
  client: Client,
): Promise<void> => {
  const prefix = `${project.name}/`
  const desired = new Set(project.configs.map(({ name }) => name))
  const unused = configs.filter(
    ({ name, labels, usedBy }) =>
      name.startsWith(prefix) && FILES_LABEL in labels && usedBy.length === 0 && !desired.has(name),
  )
  if (unused.length === 0) return
  const histories = await Promise.all(workloads.map(name => client.history(name)))
  const versions = JSON.stringify(histories.flat().map(({ spec }) => spec.pod))
  for (const { name, kind } of unused) {
    if (versions.includes(`"${name.slice(prefix.length)}"`)) continue
    await client.removeConfig(kind, name).catch(thrown => {
      // Expected errors: a concurrent deploy has removed the config or started to use it, or this token may not
      // remove secrets.
      if (!hasCode(thrown, 'E_NOT_FOUND', 'E_CONFLICT', 'E_FORBIDDEN')) throw thrown
    })
  }
}
