/**
 * The restic keys of a repository. One is for the cluster's password, which never changes. Another is for the recovery
 * key, so that an operator can open the repository with plain restic.
 */
import { hasCode } from '../../diagnostics/errors.ts'
import type { RunOptions } from '../restic/run.ts'

type Run = (args: readonly string[], options?: RunOptions) => Promise<Buffer>
type ResticKey = { readonly id: string; readonly current: boolean; readonly userName: string }

export type RecoveryKey = { readonly id: string; readonly text: string }

/** The user name of a restic key says which recovery key it is for. Keys that operators added are never removed. */
const USER_PREFIX = 'tutti-recovery-'
const userOf = (recoveryId: string): string => `${USER_PREFIX}${recoveryId.slice(-12)}`

/** Listing takes a lock, so it also proves that the target accepts writes and deletions. */
const listKeys = async (run: Run): Promise<readonly ResticKey[]> =>
  JSON.parse(String(await run(['key', 'list', '--json'])))

const isOld = ({ userName }: ResticKey, recoveryId: string): boolean =>
  userName.startsWith(USER_PREFIX) && userName !== userOf(recoveryId)

/** Adds the recovery key if it is missing. With `mayCreate`, it first creates a missing repository. Idempotent. */
export const prepareKeys = async (
  run: Run,
  recovery: RecoveryKey | null,
  mayCreate: boolean,
): Promise<{ readonly keyId: string; readonly hasOldKeys: boolean }> => {
  const keys = await listKeys(run).catch(async (thrown: unknown) => {
    if (!mayCreate || !hasCode(thrown, 'E_NOT_FOUND')) throw thrown
    await run(['init'])
    return listKeys(run)
  })
  const keyId = keys.find(({ current }) => current)?.id ?? ''
  if (recovery === null) return { keyId, hasOldKeys: false }
  const user = userOf(recovery.id)
  if (!keys.some(({ userName }) => userName === user))
    await run(['key', 'add', '--user', user, '--host', 'tutti'], { stdin: `${recovery.text}\n` })
  return { keyId, hasOldKeys: keys.some(key => isOld(key, recovery.id)) }
}

/** Removes the keys of replaced recovery keys, but only if the repository has the current one. */
export const removeOldKeys = async (run: Run, recoveryId: string): Promise<void> => {
  const keys = await listKeys(run)
  if (!keys.some(({ userName }) => userName === userOf(recoveryId))) return
  for (const { id } of keys.filter(key => isOld(key, recoveryId))) await run(['key', 'remove', id])
}
