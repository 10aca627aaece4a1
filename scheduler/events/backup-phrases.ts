/** Events for the records of node/backups/records.ts. Routine bookkeeping produces none. */
import type { ClusterObject } from '../model/object.ts'
import { defineKind } from '../objects/kind.ts'
import type { ClusterEvent } from '../state/commands.ts'

type Phrase = Pick<ClusterEvent, 'subject' | 'verb' | 'text'>

const STATE_BACKUP_KIND = defineKind<{ readonly failure?: { readonly message: string } }>('state-backup')
const SILENT_KINDS: ReadonlySet<string> = new Set(['backup-repository', 'backup-key', 'cluster-restore'])

/** Returns null for all other objects. */
export const backupRecordPhrases = (
  before: ClusterObject | null,
  after: ClusterObject | null,
): readonly Phrase[] | null => {
  const { spec } = (after ?? before)!
  if (spec.type !== 'stored') return null
  if (spec.kind !== STATE_BACKUP_KIND.name) return SILENT_KINDS.has(spec.kind) ? [] : null
  if (after === null) return []
  const failure = STATE_BACKUP_KIND.documentOf(after)?.failure
  const what = `its state, to the target ${spec.name}`
  if (failure) return [{ subject: 'cluster', verb: 'backup-failed', text: `${what}: ${failure.message}` }]
  const isNews = before === null || STATE_BACKUP_KIND.documentOf(before)?.failure !== undefined
  return isNews ? [{ subject: 'cluster', verb: 'backed-up', text: what }] : []
}
