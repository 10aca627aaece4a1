/** Reads a backup of the cluster's state from a target, with the recovery key and without a cluster. Writes nothing there. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { STATE_FILE, STATE_PATH, TARGET_TAG } from '../../backups/records.ts'
import { readResticVersion, runRestic } from '../../backups/restic/run.ts'
import { prepareBackend } from '../../backups/targets/backend.ts'
import { type TargetRequest, type TargetSettings, validateTarget } from '../../backups/targets/settings.ts'
import { Failure, hasCode, notFound } from '../../diagnostics/errors.ts'

export type FetchRequest = {
  readonly request: TargetRequest
  readonly recoveryKey: string
  /** The id of a restic snapshot, or its beginning. Null selects the newest. */
  readonly snapshot: string | null
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** `target` is the name that the target had in the cluster. */
export type FetchedBackup = {
  readonly file: Buffer
  readonly target: string
  readonly settings: TargetSettings
}

type Snapshot = { readonly id: string; readonly time: string; readonly tags?: readonly string[] }

/** An error lists this many of the newest snapshots. */
const LISTED_MAX = 10

export const fetchBackup = async ({
  request,
  recoveryKey,
  snapshot: id,
  clock,
  signal,
}: FetchRequest): Promise<FetchedBackup> => {
  const settings = validateTarget(request)
  await readResticVersion()
  const scratch = await mkdtemp(join(tmpdir(), 'tutti-restore-'))
  try {
    const backend = await prepareBackend(settings, STATE_PATH, scratch)
    const { env, options, secrets } = backend
    const access = {
      ...backend,
      subject: `the repository ${settings.url}/${STATE_PATH}`,
      env: { ...env, RESTIC_PASSWORD: recoveryKey },
      options: [...options, '--no-lock', '--no-cache'],
      secrets: [...secrets, recoveryKey],
    }
    const run = (...args: string[]) => runRestic(access, args, { signal }, clock).catch(explain)
    const snapshots = ((JSON.parse(String(await run('snapshots', '--json'))) ?? []) as Snapshot[])
      .filter(each => targetOf(each) !== undefined)
      .sort((a, b) => Date.parse(b.time) - Date.parse(a.time))
    const chosen = snapshots.find(each => each.id.startsWith(id ?? ''))
    if (chosen === undefined) {
      const listed = snapshots
        .slice(0, LISTED_MAX)
        .map(each => `${each.id.slice(0, 8)} (${each.time.slice(0, 19)})`)
      throw notFound({
        message: `${settings.url} has no backup ${id ?? "of a cluster's state"}`,
        ...(listed.length === 0 ? {} : { why: `the newest are ${listed.join(', ')}` }),
      })
    }
    return { file: await run('dump', chosen.id, `/${STATE_FILE}`), target: targetOf(chosen)!, settings }
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

const targetOf = ({ tags }: Snapshot): string | undefined =>
  tags?.find(tag => tag.startsWith(TARGET_TAG))?.slice(TARGET_TAG.length)

/** Replaces the hints that assume a running cluster. */
const explain = (thrown: unknown): never => {
  if (hasCode(thrown, 'E_BACKUP_PASSWORD'))
    throw new Failure(thrown.code, {
      message: 'this recovery key does not open the backups',
      why: 'it was replaced by a newer one, or it belongs to another cluster',
      try: 'the key that tutti secret recovery-key printed last',
    })
  if (!hasCode(thrown, 'E_NOT_FOUND', 'E_BACKUP_FAILED', 'E_BACKUP_DAMAGED')) throw thrown
  const { code, message, why } = thrown
  const hint =
    code === 'E_BACKUP_DAMAGED'
      ? 'an earlier backup: --snapshot ID'
      : 'the URL and the credentials that tutti backup-target set was given'
  throw new Failure(code, { message, try: hint, ...(why === undefined ? {} : { why }) })
}
