/**
 * Backup targets. Each volume has its own restic repository in a target, and so has the cluster's state. The replicated
 * state records each repository (`../records.ts`), so a backup needs no extra run of restic to check it, a repository
 * that vanishes is noticed, and a new recovery key reaches all of them.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { NodeId } from '../../../scheduler/index.ts'
import { conflict, Failure, hasCode } from '../../diagnostics/errors.ts'
import {
  listRepositories,
  NODES_TARGET,
  putRecord,
  REPOSITORY_KIND,
  RESTORE_KIND,
  type RepositoryLocation,
  type RepositoryRecord,
  resolveTargetName,
  STATE_PATH,
  TARGET_KIND,
} from '../records.ts'
import { createResticCache } from '../restic/cache.ts'
import { readResticVersion } from '../restic/run.ts'
import { warningsOf } from '../warnings.ts'
import { prepareBackend } from './backend.ts'
import { prepareKeys, removeOldKeys } from './keys.ts'
import {
  checkPath,
  connect,
  findLocations,
  isOnDisk,
  type LocationDeps,
  repositoryIdOf,
} from './locations.ts'
import { chooseHolder } from './placement.ts'
import type { Repository, Targets } from './repository.ts'
import { openSession, type Session, type SessionDeps } from './session.ts'
import { readPassword, readRecoveryKey, readTarget, writeRecord } from './vault-keys.ts'

export type TargetsDeps = LocationDeps & { readonly stopped: AbortSignal }

/** After a backup did not fit on a node, other nodes are preferred for this long. */
const AVOID_FULL_MS = 48 * 3_600_000

export const createTargets = async (deps: TargetsDeps): Promise<Targets> => {
  const scratchRoot = join(deps.dataDirectory, 'restic', 'tmp')
  // A crash may have left SSH keys there.
  await rm(scratchRoot, { recursive: true, force: true })
  const cache = createResticCache(join(deps.dataDirectory, 'restic', 'cache'), deps.clock)
  return new BackupTargets({ ...deps, scratchRoot, cache })
}

class BackupTargets implements Targets {
  readonly #deps: TargetsDeps & SessionDeps
  /** Serializes changes of keys by repository id, because two concurrent runs of `restic init` corrupt a repository. */
  readonly #queues = new Map<string, Promise<unknown>>()
  readonly #fullAtMs = new Map<NodeId, number>()

  constructor(deps: TargetsDeps & SessionDeps) {
    this.#deps = deps
  }

  openForWriting: Targets['openForWriting'] = async (name, path, signal) => {
    this.#checkWritable()
    const location = await this.#locate(resolveTargetName(this.#state(), name), path)
    const repository = await this.#open(location, path, false)
    try {
      await this.#inTurn(location, path, () => this.#prepare(repository, path, signal))
      return repository
    } catch (thrown) {
      await repository.close()
      throw thrown
    }
  }

  openForReading: Targets['openForReading'] = (location, path) => this.#open(location, path, true)

  openForChanging: Targets['openForChanging'] = async (location, path) => {
    this.#checkWritable()
    return this.#open(location, path, false)
  }

  find: Targets['find'] = path => findLocations(this.#deps, path)

  updateKeys: Targets['updateKeys'] = async (location, path) => {
    this.#checkWritable()
    const repository = await this.#open(location, path, false)
    await this.#inTurn(location, path, async () => {
      if (this.#recordOf(location, path) === undefined) return
      const { hasOldKeys, ...record } = await this.#prepare(repository, path)
      if (!hasOldKeys || record.recoveryId === undefined) return
      await removeOldKeys(repository.run, record.recoveryId)
      await writeRecord(this.#deps, putRecord(REPOSITORY_KIND, repositoryIdOf(location, path), record))
    }).finally(repository.close)
  }

  verify: Targets['verify'] = async (target, settings, signal) => {
    this.#checkWritable()
    await readResticVersion()
    const location = { target, ...(isOnDisk(settings.url) ? { node: this.#deps.self } : {}) }
    const session = await openSession(this.#deps, {
      subject: `the backup target ${settings.url}`,
      id: repositoryIdOf(location, STATE_PATH),
      password: await readPassword(this.#deps),
      keyId: undefined,
      isReadOnly: false,
      connect: scratch => prepareBackend(settings, STATE_PATH, scratch),
    })
    await this.#inTurn(location, STATE_PATH, () =>
      prepareKeys(withSignal(session, signal), null, true),
    ).finally(session.close)
  }

  #state() {
    return this.#deps.consensus.state()
  }

  #checkWritable(): void {
    if (!RESTORE_KIND.read(this.#state(), 'cluster')?.isReadOnly) return
    throw conflict({
      message: 'this cluster does not write backups',
      why: 'it was restored with --read-only, so its targets belong to the original cluster',
      try: 'restore it again without --read-only if it replaces the original',
    })
  }

  #recordOf(location: RepositoryLocation, path: string): RepositoryRecord | undefined {
    const record = REPOSITORY_KIND.read(this.#state(), repositoryIdOf(location, path))
    return record?.url === TARGET_KIND.read(this.#state(), location.target)?.url ? record : undefined
  }

  #inTurn<T>(location: RepositoryLocation, path: string, work: () => Promise<T>): Promise<T> {
    const id = repositoryIdOf(location, path)
    const result = (this.#queues.get(id) ?? Promise.resolve()).then(work)
    const done: Promise<unknown> = result
      .catch(() => undefined)
      .then(() => this.#queues.get(id) === done && this.#queues.delete(id))
    this.#queues.set(id, done)
    return result
  }

  async #locate(target: string, path: string): Promise<RepositoryLocation> {
    const { self, clock } = this.#deps
    if (target !== NODES_TARGET)
      return isOnDisk((await readTarget(this.#deps, target)).url) ? { target, node: self } : { target }
    const holders = listRepositories(this.#state()).flatMap(each =>
      each.target === target && each.path === path ? (each.node ?? []) : [],
    )
    for (const [id, atMs] of this.#fullAtMs)
      if (clock.monotonicMs() - atMs > AVOID_FULL_MS) this.#fullAtMs.delete(id)
    const node = chooseHolder(this.#state(), {
      source: self,
      path,
      holders,
      full: [...this.#fullAtMs.keys()],
    })
    if (node !== null) return { target, node }
    throw new Failure('E_BACKUP_FAILED', {
      message: 'no other node is available to hold the backup',
      try: 'start another node, or set a target: tutti backup-target set URL',
    })
  }

  /** Creates the repository and adds the recovery key, unless its record shows that both were done. */
  async #prepare(repository: Repository, path: string, signal?: AbortSignal): Promise<RepositoryRecord> {
    const { location } = repository
    const url = TARGET_KIND.read(this.#state(), location.target)?.url
    const known = this.#recordOf(location, path)
    const recovery = await readRecoveryKey(this.#deps)
    if (known !== undefined && (recovery === null || known.recoveryId === recovery.id)) return known
    const { keyId, hasOldKeys } = await prepareKeys(
      withSignal(repository, signal),
      recovery,
      known === undefined,
    )
    const record: RepositoryRecord = {
      ...location,
      path,
      keyId,
      ...(url === undefined ? {} : { url }),
      ...(recovery === null ? {} : { recoveryId: recovery.id }),
      ...(hasOldKeys ? { hasOldKeys } : {}),
    }
    await writeRecord(this.#deps, putRecord(REPOSITORY_KIND, repositoryIdOf(location, path), record))
    return record
  }

  async #open({ target, node }: RepositoryLocation, path: string, isReadOnly: boolean): Promise<Repository> {
    checkPath(path)
    const location = node === undefined ? { target } : { target, node }
    const id = repositoryIdOf(location, path)
    const holder = node === undefined ? '' : ` on ${this.#state().nodes.get(node)?.name ?? node}`
    const subject = `the repository ${path} of the backup target ${target}${holder}`
    const version = await readResticVersion()
    const session = await openSession(this.#deps, {
      subject,
      id,
      password: await readPassword(this.#deps),
      keyId: this.#recordOf(location, path)?.keyId,
      isReadOnly,
      connect: scratch => connect(this.#deps, location, path, scratch),
    })
    const onWriteError = async (thrown: unknown): Promise<never> => {
      if (node !== undefined && hasCode(thrown, 'E_BACKUP_FULL'))
        this.#fullAtMs.set(node, this.#deps.clock.monotonicMs())
      if (!hasCode(thrown, 'E_NOT_FOUND') || this.#recordOf(location, path) === undefined) throw thrown
      await writeRecord(this.#deps, { type: 'object/Remove', key: REPOSITORY_KIND.key(id), checkIndex: null })
      throw new Failure('E_BACKUP_DAMAGED', {
        message: `${subject} has vanished, with all its backups`,
        try: 'put it back if that was not intended; otherwise the next backup creates it again',
      })
    }
    const restoredAtMs = RESTORE_KIND.read(this.#state(), 'cluster')?.atMs
    return {
      location,
      version,
      warnings: warningsOf(this.#state(), target),
      host: restoredAtMs === undefined ? 'tutti' : `tutti-${restoredAtMs}`,
      run: isReadOnly ? session.run : (args, options) => session.run(args, options).catch(onWriteError),
      close: session.close,
    }
  }
}

const withSignal =
  ({ run }: Pick<Session, 'run'>, signal: AbortSignal | undefined): Session['run'] =>
  (args, options) =>
    run(args, { ...options, ...(signal === undefined ? {} : { signal }) })
