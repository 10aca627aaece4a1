/**
 * Converts disk errors into Failures with a code, a reason and advice. Used by the main thread and by the SQLite
 * worker.
 */
import { constants } from 'node:os'
import { type ErrorText, Failure, messageOf } from '../diagnostics/errors.ts'
import { damageText } from '../files/disk-damage.ts'

export type DiskCode = 'E_DISK_FULL' | 'E_DISK_FAILED' | 'E_DISK_DAMAGED' | 'E_CONFLICT'

/** A failure as plain data, which can be sent from the worker. */
export type DiskError = {
  readonly code: DiskCode
  readonly text: ErrorText
  /** True if an fsync failed. The content of the disk is then unknown, and a successful retry would prove nothing. */
  readonly isFinal?: boolean
}

const SQLITE_CODES: ReadonlyMap<number, DiskCode> = new Map([
  [5, 'E_CONFLICT'],
  [6, 'E_CONFLICT'],
  [11, 'E_DISK_DAMAGED'],
  [13, 'E_DISK_FULL'],
  [26, 'E_DISK_DAMAGED'],
])

/** Compared by errno number, because Node has no error code for EDQUOT. */
const NO_SPACE: ReadonlySet<unknown> = new Set([-constants.errno.ENOSPC, -constants.errno.EDQUOT])

/** The low byte of an extended SQLite result code is the primary one (sqlite.org/rescode.html). */
const PRIMARY_MASK = 0xff

const codeOf = (thrown: unknown): DiskCode => {
  if (typeof thrown !== 'object' || thrown === null) return 'E_DISK_FAILED'
  if ('errcode' in thrown && typeof thrown.errcode === 'number')
    return SQLITE_CODES.get(thrown.errcode & PRIMARY_MASK) ?? 'E_DISK_FAILED'
  if ('errno' in thrown && NO_SPACE.has(thrown.errno)) return 'E_DISK_FULL'
  return 'E_DISK_FAILED'
}

/** Corruption that Tutti's own checks found. `what` is a clause such as `entry 17 has a wrong checksum`. */
export const damaged = (path: string, what: string): DiskError => ({
  code: 'E_DISK_DAMAGED',
  text: damageText(`the stored log ${path} is damaged: ${what}`),
})

/** This node acknowledged more entries than its log has: the disk was restored from an old copy, or lost data. */
export const ackedEntriesLost = ({
  acked,
  lastIndex,
}: {
  readonly acked: number
  readonly lastIndex: number
}) =>
  new Failure('E_DISK_DAMAGED', {
    message: `the log ends with entry ${lastIndex}, but this node has acknowledged entry ${acked}`,
    why: 'its disk lost data, as a restored copy does, and a node that may have forgotten its vote must not vote again',
    try: 'stop this node, then: tutti repair --force, which gets the state from the other nodes',
  })

/** Classifies any SQLite or file system error for `path`. */
export const classifyError = (path: string, thrown: unknown): DiskError => {
  const code = codeOf(thrown)
  const cause = messageOf(thrown)
  switch (code) {
    case 'E_DISK_DAMAGED':
      return damaged(path, cause)
    case 'E_DISK_FULL':
      return {
        code,
        text: {
          message: `no space left to write ${path}`,
          why: 'Raft continues on this node as soon as there is space; its pods keep running',
          try: 'free some space on that file system: df -h shows the disk, quota the quota',
        },
      }
    case 'E_CONFLICT':
      return {
        code,
        text: {
          message: `${path} is in use by another process`,
          why: 'two nodes must not share one data directory',
          try: 'stop the other node or give this one its own --data DIR',
        },
      }
    case 'E_DISK_FAILED':
      return {
        code,
        isFinal: isFailedSync(thrown),
        text: {
          message: `the disk failed on ${path}: ${cause}`,
          why: 'after a failed write the content of the disk is unknown, so Raft has stopped on this node; its pods keep running',
          try: 'check the disk (dmesg), then restart the node',
        },
      }
  }
}

export const failureOfDiskError = ({ code, text, isFinal = false }: DiskError): Failure =>
  new Failure(code, text, { facts: { isFinal } })

/** Whether a write failed because of this node's disk. Other nodes may still be able to write. */
export const isDiskFailure = (thrown: unknown): boolean =>
  thrown instanceof Failure && (thrown.code === 'E_DISK_FULL' || thrown.code === 'E_DISK_FAILED')

/** Whether the node must stop after this error. */
export const isFinal = (thrown: unknown): boolean =>
  thrown instanceof Failure && thrown.facts.isFinal === true

const isFailedSync = (thrown: unknown): boolean =>
  typeof thrown === 'object' &&
  thrown !== null &&
  'syscall' in thrown &&
  (thrown.syscall === 'fsync' || thrown.syscall === 'fdatasync')
