/**
 * Maintains the metadata that workloads and cluster objects share: versions, optimistic locks, manifests and owner
 * references.
 */

import type { Meta } from '../model/meta.ts'
import type { ClusterObject } from '../model/object.ts'
import { objectKey } from '../model/object-key.ts'
import type { Workload } from '../model/workload.ts'
import type { Manifest, Refusal } from '../state/commands.ts'
import type { Tables } from '../state/tables.ts'
import { isOldEntry } from './protocol.ts'
import { type ApplyContext, refuse } from './step.ts'

/** Kubernetes accepts objects of about this size. */
const MANIFEST_LENGTH_MAX = 1024 * 1024
const DIALECT = /^[a-z][a-z0-9-]{0,31}$/

type Written = Pick<Meta, 'createdIndex' | 'modifiedIndex' | 'createdAtMs' | 'modifiedAtMs'>

/** Returns the metadata of a new row. */
export const createdMeta = (tables: Tables, { index, atMs }: ApplyContext): Written => ({
  createdIndex: index,
  modifiedIndex: index,
  ...(isOldEntry(tables) ? {} : { createdAtMs: atMs, modifiedAtMs: atMs }),
})

/** Returns the updated metadata of a row that a client changes. */
export const modifiedMeta = (
  tables: Tables,
  { modifiedAtMs = 0 }: Meta,
  { index, atMs }: ApplyContext,
): Pick<Written, 'modifiedIndex' | 'modifiedAtMs'> => ({
  modifiedIndex: index,
  ...(isOldEntry(tables) ? {} : { modifiedAtMs: Math.max(atMs, modifiedAtMs + 1) }),
})

/** Validates an owner reference. `subject` is the owned row: `workload/web` or an object's key. */
export const checkOwner = (tables: Tables, subject: string, owner: string | undefined): Refusal | null => {
  if (owner === undefined) return null
  if (owner === subject) return refuse('E_INVALID', `${subject} cannot own itself`, { owner })
  const name = owner.startsWith('workload/') ? owner.slice('workload/'.length) : null
  const isKnown = name === null ? tables.objects.has(owner) : tables.workloads.has(name)
  return isKnown ? null : refuse('E_NOT_FOUND', `there is no ${owner} to own ${subject}`, { owner })
}

/**
 * Optimistic locking. `checkIndex` is the newest version that the client has seen. 0 requires that the row does not
 * exist, and null skips the check.
 */
export const checkLock = (
  tables: Tables,
  key: string,
  before: ClusterObject | undefined,
  checkIndex: number | null,
): Refusal | null => {
  if (checkIndex === null || (!before && checkIndex === 0)) return null
  if (before && checkIndex > 0 && knownVersion(tables, before) <= checkIndex) return null
  const what = !before ? 'was removed' : checkIndex === 0 ? 'exists already' : 'was changed by another client'
  return refuse('E_CONFLICT', `${key} ${what}`, {
    object: key,
    checkIndex,
    modifiedIndex: before?.modifiedIndex ?? 0,
  })
}

export const checkManifest = (manifest: Manifest | undefined): Refusal | null => {
  if (manifest === undefined) return null
  const { dialect, text } = manifest
  if (!DIALECT.test(dialect)) return refuse('E_INVALID', `"${dialect}" is not the name of a dialect`)
  if (text.length > MANIFEST_LENGTH_MAX)
    return refuse('E_INVALID', `a document has at most ${MANIFEST_LENGTH_MAX} characters`, {
      length: text.length,
    })
  return null
}

/** Returns a row's manifests and owner after a write. Each is unchanged if the write omits it. */
export const documentsAfter = (
  before: Pick<Meta, 'manifests' | 'owner'>,
  { manifest, owner = before.owner }: { readonly manifest?: Manifest; readonly owner?: string },
): Pick<Meta, 'manifests' | 'owner'> => {
  const manifests = manifest ? { ...before.manifests, [manifest.dialect]: manifest.text } : before.manifests
  return { ...(manifests ? { manifests } : {}), ...(owner === undefined ? {} : { owner }) }
}

/**
 * Returns the row's version before the current log entry. A change by an earlier command of the same group
 * (transaction) must not count as a conflict.
 */
export const knownVersion = ({ index, recorder }: Tables, row: Workload | ClusterObject): number => {
  if (row.modifiedIndex < index) return row.modifiedIndex
  const subject = subjectOf(row)
  const first = recorder.all.find(
    ({ table, before, after }) =>
      (table === 'workload' || table === 'object') &&
      subjectOf((after ?? before) as Workload | ClusterObject) === subject,
  )
  // A row that this group created has version 0, so it never conflicts.
  return (first?.before as Workload | ClusterObject | null | undefined)?.modifiedIndex ?? 0
}

const subjectOf = ({ spec }: Workload | ClusterObject): string =>
  'type' in spec ? objectKey(spec) : `workload/${spec.name}`
