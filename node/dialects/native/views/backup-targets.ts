/** Renders backup targets, without their credentials. */
import type { State } from '../../../../scheduler/index.ts'
import { isoTime } from '../../../api/operations/view-input.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import {
  lacksRecoveryKey,
  listRepositories,
  NODES_TARGET,
  RESTORE_KIND,
  resolveTargetName,
  STATE_PATH,
  TARGET_KIND,
} from '../../../backups/records.ts'
import { digestInputs, listAwaitedVolumes, listStateBackups } from '../../../backups/state-health.ts'
import { warningsOf } from '../../../backups/warnings.ts'
import type { BackupTargetView } from '../schema/backup-targets.ts'

export const backupTargetViews = (state: State, nowMs: number): readonly BackupTargetView[] =>
  [...TARGET_KIND.list(state).map(({ spec }) => spec.name), NODES_TARGET].map(name => {
    const repositories = listRepositories(state).filter(({ target }) => target === name)
    const { last, failure, isOverdue } =
      listStateBackups(state, nowMs).find(each => each.target === name) ?? {}
    const isDefault = resolveTargetName(state, undefined) === name
    const restore = RESTORE_KIND.read(state, 'cluster')
    const count = (what: string, { length }: readonly unknown[]) =>
      length === 0 ? [] : [`${what} ${length} of the repositories of ${name}`]
    const warnings = [
      ...(isDefault || repositories.length > 0 ? warningsOf(state, name) : []),
      ...count(
        'the recovery key does not yet open',
        repositories.filter(each => lacksRecoveryKey(state, each)),
      ),
      ...count(
        'a replaced recovery key still opens',
        repositories.filter(each => each.hasOldKeys),
      ),
      ...(restore?.isReadOnly ? ['this cluster was restored with --read-only, and writes no backups'] : []),
    ]
    return {
      name,
      url: TARGET_KIND.read(state, name)?.url ?? null,
      isDefault,
      volumeCount: new Set(repositories.flatMap(({ path }) => (path === STATE_PATH ? [] : path))).size,
      nodes: [...new Set(repositories.flatMap(({ node }) => (node ? nameOfNode(state, node) : [])))].sort(),
      stateBackup: last
        ? { id: last.id, at: isoTime(last.atMs), isComplete: last.inputs === digestInputs(state) }
        : null,
      stateFailure: failure
        ? { at: isoTime(failure.atMs), code: failure.code, message: failure.message }
        : null,
      isStateOverdue: isOverdue ?? false,
      warnings,
      awaitedVolumes: restore?.target === name ? listAwaitedVolumes(state) : [],
    }
  })
