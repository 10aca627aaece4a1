/** Removes the copies of local files that no version of a workload mounts any more. */

import { hasCode } from '../../../node/diagnostics/errors.ts'
import type { ConfigView } from '../../../node/dialects/native/schema-configs.ts'
import type { Client } from '../../client/client.ts'
import type { ComposeProject } from '../read-compose.ts'
import { FILES_LABEL } from './stored-files.ts'

/** `present`: all configs and secrets. `workloads`: the names of the project's stored workloads. */
export const removeUnusedFiles = async (
  project: ComposeProject,
  { present, workloads }: { readonly present: readonly ConfigView[]; readonly workloads: readonly string[] },
  client: Client,
): Promise<void> => {
  const prefix = `${project.name}/`
  const wanted = new Set(project.configs.map(({ name }) => name))
  const unused = present.filter(
    ({ name, labels, usedBy }) =>
      name.startsWith(prefix) && FILES_LABEL in labels && usedBy.length === 0 && !wanted.has(name),
  )
  if (unused.length === 0) return
  const histories = await Promise.all(workloads.map(name => client.history(name)))
  const versions = JSON.stringify(histories.flat().map(({ spec }) => spec.pod))
  for (const { name, kind } of unused) {
    if (versions.includes(`"${name.slice(prefix.length)}"`)) continue
    await client.removeConfig(kind, name).catch(thrown => {
      // Another deploy was faster, or has begun to use it; or the secret is not this token's to remove.
      if (!(['E_NOT_FOUND', 'E_CONFLICT', 'E_FORBIDDEN'] as const).some(code => hasCode(thrown, code)))
        throw thrown
    })
  }
}
