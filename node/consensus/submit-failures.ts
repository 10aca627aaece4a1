/** The errors that callers get when a write or a linearizable read does not complete. */
import { Failure } from '../diagnostics/errors.ts'

export const busy = (why: string): Failure =>
  new Failure('E_BUSY', { message: 'the cluster is busy', why, try: 'try again in a moment' })

export const noLeader = (): Failure =>
  new Failure('E_NO_LEADER', {
    message: 'no leader is known',
    why: 'no leader responded to this node in time; nothing was written',
    try: 'tutti status',
  })

export const noQuorum = (wasSent: boolean): Failure =>
  new Failure('E_NO_QUORUM', {
    message: 'no quorum: a majority of the voters cannot be reached from this node',
    why: wasSent
      ? 'the change may or may not take effect once they are back'
      : 'nothing was written; reads and running pods are not affected',
    try: 'tutti members, then start the missing voters; if they are lost permanently: tutti recover --dry-run',
  })

export const timedOut = (wasSent: boolean): Failure =>
  new Failure('E_TIMEOUT', {
    message: 'the cluster did not answer in time',
    why: wasSent ? 'the change may or may not have been applied' : 'nothing was written',
    try: 'check with tutti status, then try again',
  })

/** The result of the request is no longer stored, so it is unknown whether the write was applied. */
export const tooLate = (message: string): Failure =>
  new Failure('E_TIMEOUT', {
    message,
    why: 'this node lags behind or was paused; the change may or may not have been applied',
    try: 'check with tutti status, then try again',
  })

export const stopping = (): Failure => new Failure('E_NO_LEADER', 'this node is stopping')

/** Returned when the leader rejects a request for its size, and by the local check before sending. */
export const tooLarge = (): Failure =>
  new Failure('E_TOO_LARGE', {
    message: 'the request is too large for the log',
    try: 'split it, or move large files out of it',
  })
