/**
 * Formats the backups and standby copies of a volume, for `tutti volume ls` and the dashboard. A node of an older
 * version sends none of these fields.
 */
import type { VolumeProtectionView } from '../../node/dialects/native/schema/volumes.ts'
import { age } from './time.ts'

type View = Partial<VolumeProtectionView>

/** Such as `3h ago`, `none yet` or `2d ago, failed`. Null if the volume has no backups. */
export const formatBackup = ({ backup = null }: View): string | null => {
  if (backup === null) return null
  const last = backup.ageMs === null ? 'none yet' : `${age(backup.ageMs)} ago`
  if (backup.failure !== null) return `${last}, failed`
  return backup.isOverdue ? `${last}, overdue` : last
}

/** Such as `birch 8s ago, cedar copying`. Null if the volume has no standby copies. */
export const formatCopies = ({ policy, copies = [], isStale }: View): string | null => {
  const each = copies.map(({ node, ageMs, error }) => {
    if (ageMs === null) return `${node} ${error === null ? 'copying' : 'failing'}`
    return `${node} ${age(ageMs)} ago${error === null ? '' : ' (failing)'}`
  })
  const missing = (policy?.replicas ?? 1) - 1 - copies.length
  return (
    [...each, ...(missing > 0 ? [`${missing} missing`] : []), ...(isStale ? ['stale'] : [])].join(', ') ||
    null
  )
}

/** Names a pending promotion or restore, and the nodes with set-aside data. Null if there is neither. */
export const formatNotes = ({ pending = null, setAside = [] }: View): string | null => {
  const notes: string[] = []
  if (pending !== null) {
    const what = pending.type === 'promote' ? 'promotion' : 'restore'
    notes.push(pending.error === null ? `${what} pending` : `${what} failing: ${pending.error}`)
  }
  const nodes = new Set(setAside.map(({ node }) => node))
  if (nodes.size > 0) notes.push(`data set aside on ${[...nodes].join(', ')}`)
  return notes.join('; ') || null
}
