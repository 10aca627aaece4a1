/** Backups of volumes on the real state machine, with scripted files, hooks and restic. `calls` records their order. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../../../node/async/clock.ts'
import type { Repository } from '../../../../node/backups/targets/repository.ts'
import type { JobDeps } from '../../../../node/backups/volumes/job-deps.ts'
import { openJournal } from '../../../../node/backups/volumes/journal.ts'
import { type BackupPolicy, VOLUME_KIND } from '../../../../scheduler/index.ts'
import { World } from '../../scheduler/fixtures.ts'

export const DAILY: BackupPolicy = { schedule: '0 3 * * *', keep: { daily: 7 } }

/** A cluster with one pod that mounts `data` and `wal`. */
export const startWorld = (backup: BackupPolicy = DAILY): World => {
  const names = ['data', 'wal']
  return new World()
    .init('ash', 'birch')
    .apply(
      { name: 'db', count: 1, volumePolicies: names.map(volume => ({ volume, policy: { backup } })) },
      { mounts: names.map(volume => ({ path: `/${volume}`, source: { volume } })) },
    )
    .settle()
}

export type Scripted = {
  readonly deps: JobDeps
  readonly calls: string[]
  /** The arguments of each run of restic. */
  readonly runs: (readonly string[])[]
  /** Makes the call with this text throw. */
  readonly faults: Map<string, Error>
  readonly summary: Record<string, unknown>
  readonly directory: string
}

export const withJobs = async (world: World, act: (scripted: Scripted) => Promise<void>): Promise<void> => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-backups-'))
  const calls: string[] = []
  const runs: (readonly string[])[] = []
  const faults = new Map<string, Error>()
  const summary = { message_type: 'summary', snapshot_id: 'a'.repeat(64), total_files_processed: 1 }
  const stopping = new AbortController()
  const call = async (text: string): Promise<void> => {
    calls.push(text)
    if (faults.has(text)) throw faults.get(text)
  }
  const open = async (_: unknown, path: string): Promise<Repository> => {
    const name = path.split('/').at(-1)
    await call(`open ${name}`)
    return {
      location: { target: 'default' },
      warnings: [],
      host: 'tutti',
      version: { major: 0, minor: 14, text: '0.14.0' },
      async run(args, options) {
        runs.push(args)
        options?.onMessage?.(summary)
        await call(`${args[0]} ${name}`)
        return Buffer.from('[]')
      },
      close: async () => undefined,
    }
  }
  const ignore = (): undefined => undefined
  const deps: JobDeps = {
    self: VOLUME_KIND.get(world.state, 'data')!.spec.node!,
    consensus: {
      state: () => world.state,
      async submit(command) {
        world.ok(command)
        return { ok: true, index: world.state.index } as never
      },
      barrier: async () => world.state.index,
      subscribe: () => ignore,
    },
    runtime: {
      async exec(_key, [word = '']) {
        await call(word)
        return { exitCode: word.startsWith('failing') ? 1 : 0, output: 'password=hunter2' }
      },
    },
    targets: { find: async () => [], openForReading: open, openForWriting: open, openForChanging: open },
    files: async () => ({
      async capture(names) {
        await call(`capture ${names.join(' ')}`)
        return { asOfMs: 5_000, pausedMs: 1, pathOf: () => directory, release: () => call('release') }
      },
      discardCaptures: name => call(`discard ${name}`),
      async side(_name, label) {
        mkdirSync(join(directory, label), { recursive: true })
        return join(directory, label)
      },
      flushSide: (name, label) => call(`flush ${name} ${label}`),
      removeSide: (name, label) => call(`remove ${name} ${label}`),
    }),
    checkSource: () => (calls.some(text => text.startsWith('capture')) ? call('recheck') : Promise.resolve()),
    journal: await openJournal(directory, 'journal'),
    stopped: stopping.signal,
    // Before the first time of any daily schedule.
    clock: { ...systemClock(), wallMs: () => 10_000 },
    randomId: () => `id${calls.length}`,
    log: { info: ignore, warn: ignore } as unknown as JobDeps['log'],
  }
  try {
    await act({ deps, calls, runs, faults, summary, directory })
  } finally {
    stopping.abort()
    rmSync(directory, { recursive: true, force: true })
  }
}
