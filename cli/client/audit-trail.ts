/**
 * Client-side verification of the audit trail. Recomputes the hash chain instead of trusting the hashes that a node
 * sends.
 */
import { createHash } from 'node:crypto'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { AuditLine } from '../../node/dialects/native/schema/access.ts'
import type { AuditRecord, TrailName } from '../../scheduler/index.ts'

export type AuditItem = AuditRecord & { readonly trail: TrailName; readonly hash: string }

/** The verified part of a trail: its first record number, the next expected number, and the latest hash. */
export type Followed = { readonly first: number; readonly next: number; readonly head: string }

export type Follower = {
  /**
   * Verifies a line and returns its record. Null for the header line of a trail. Throws E_DISK_DAMAGED if the chain is
   * broken.
   */
  take(line: AuditLine): AuditItem | null
  followed(): ReadonlyMap<TrailName, Followed>
  /** The hash of a verified record. Null if the record was not read. */
  hashOf(trail: TrailName, number: number): string | null
}

export const followTrails = (): Follower => {
  const followed = new Map<TrailName, Followed>()
  const hashes = new Map<string, string>()
  return {
    take(line) {
      const before = followed.get(line.trail)
      if (line.type === 'trail') {
        followed.set(line.trail, { first: line.next, next: line.next, head: line.anchor })
        return null
      }
      const hash = createHash('sha256').update(`${before?.head}\n${line.text}`).digest('hex')
      const record = JSON.parse(line.text) as AuditRecord
      if (before === undefined || hash !== line.hash || record.number !== before.next)
        throw broken(line.trail, before?.next ?? record.number)
      followed.set(line.trail, { ...before, next: before.next + 1, head: hash })
      hashes.set(`${line.trail} ${record.number}`, hash)
      return { trail: line.trail, hash, ...record }
    },
    followed: () => followed,
    hashOf: (trail, number) => hashes.get(`${trail} ${number}`) ?? null,
  }
}

const broken = (trail: TrailName, number: number): Failure =>
  new Failure(
    'E_DISK_DAMAGED',
    {
      message: `the audit trail "${trail}" is broken at record ${number}`,
      why: 'its hash does not follow from the previous record: a record was modified or removed',
      try: 'compare with the other nodes: tutti audit --verify --connect …',
    },
    { facts: { trail, record: number } },
  )
