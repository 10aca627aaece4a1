/** The SQLite log and the snapshot files: the storage contract, then the failures that only real files have. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openSqliteLog } from '../../../node/consensus/disk/sqlite-log.ts'
import { openSnapshots } from '../../../node/consensus/snapshots.ts'
import { findLockHolder, lockDirectory } from '../../../node/data-directory/lock.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { SavedState } from '../../../raft/index.ts'
import { prng } from '../../harness/prng.ts'
import { entry, metaAt, storageContract, write } from './contract.ts'

const temporary = (): string => mkdtempSync(join(tmpdir(), 'tutti-storage-'))

storageContract('sqlite and files', async () => {
  const directory = temporary()
  return {
    open: () => ({
      log: openSqliteLog({ directory, log: silentLog }),
      snapshots: openSnapshots({ directory, log: silentLog }),
    }),
    dispose: async () => rmSync(directory, { recursive: true }),
  }
})

const files = suite<{ directory: string }>('storage: real files')
files.before.each(context => {
  context.directory = temporary()
})
files.after.each(context => rmSync(context.directory, { recursive: true }))

const openLog = (directory: string, bytesMax: number | null = null) =>
  openSqliteLog({ directory, bytesMax, log: silentLog })

type LoadResult = { readonly saved: SavedState | null } | { readonly failure: unknown }

const tryLoad = async (directory: string): Promise<LoadResult> => {
  const log = openLog(directory)
  try {
    return { saved: await log.load() }
  } catch (failure) {
    return { failure }
  } finally {
    await log.close()
  }
}

const codeOf = (thrown: unknown): string | null => (thrown instanceof Failure ? thrown.code : null)

const fillLog = async (directory: string, count: number): Promise<void> => {
  const log = openLog(directory)
  await log.load()
  for (let i = 1; i <= count; i++)
    await log.write(
      write({ hardState: { term: 1, vote: 'a', commit: i - 1 }, entries: [entry(i, 1, 'x'.repeat(500))] }),
    )
  await log.close()
}

/** Kills a writing child process some time after its first write, or at an index. Returns the last acknowledged index. */
const writeAndKill = async (
  directory: string,
  when: { readonly afterMs: number } | { readonly index: number },
): Promise<number> => {
  const script = fileURLToPath(new URL('./writer.ts', import.meta.url))
  const args = [script, directory, ...('index' in when ? [String(when.index)] : [])]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  let output = ''
  child.stdout.on('data', chunk => {
    output += String(chunk)
  })
  const closed = once(child, 'close')
  await once(child.stdout, 'data')
  const timer = 'afterMs' in when ? setTimeout(() => child.kill('SIGKILL'), when.afterMs) : undefined
  await closed
  clearTimeout(timer)
  return Number(output.split('\n').at(-2))
}

files('a process killed at any moment loses no acknowledged write', async ({ directory }) => {
  const { random } = prng(7)
  let acknowledged = 0
  for (let round = 0; round < 12; round++) {
    acknowledged = Math.max(acknowledged, await writeAndKill(directory, { afterMs: random() * 60 }))
    const found = await tryLoad(directory)
    assert.ok('saved' in found, `round ${round}`)
    const last = found.saved?.entries.at(-1)
    assert.ok((last?.index ?? 0) >= acknowledged, `round ${round}: ${last?.index} of ${acknowledged}`)
    assert.is(
      found.saved?.hardState.commit,
      (last?.index ?? 0) - 1,
      'entries and hard state are written atomically',
    )
  }
})

files('files are readable by their owner only', async ({ directory }) => {
  const log = openLog(directory)
  await log.load()
  await log.write(write({ entries: [entry(1)] }))
  await openSnapshots({ directory, log: silentLog }).save({ meta: metaAt(1), data: new Uint8Array(9) })
  for (const name of readdirSync(directory))
    assert.is(statSync(join(directory, name)).mode & 0o777, 0o600, name)
  await log.close()
})

files('a flipped bit is either harmless or detected', async ({ directory }) => {
  await fillLog(directory, 60)
  const sound = await tryLoad(directory)
  assert.ok('saved' in sound)
  const { random } = prng(11)
  let detectedCount = 0
  const bytes = readFileSync(join(directory, 'raft.db'))
  for (let round = 0; round < 40; round++) {
    const copy = temporary()
    cpSync(directory, copy, { recursive: true })
    const flipped = Buffer.from(bytes)
    const at = Math.floor(random() * flipped.length)
    flipped[at] = flipped[at]! ^ (1 << Math.floor(random() * 8))
    writeFileSync(join(copy, 'raft.db'), flipped)
    const found = await tryLoad(copy)
    if ('saved' in found) assert.equal(found.saved, sound.saved, `byte ${at}`)
    else assert.is(codeOf(found.failure), 'E_DISK_DAMAGED', `byte ${at}: ${String(found.failure)}`)
    if ('failure' in found) detectedCount += 1
    rmSync(copy, { recursive: true })
  }
  assert.ok(detectedCount > 20, `${detectedCount} of 40 flips were detected`)
})

files('a truncated write-ahead log that lost acknowledged writes is detected', async ({ directory }) => {
  // Few enough writes that no checkpoint has copied them into the database.
  const acknowledged = await writeAndKill(directory, { index: 40 })
  const { random } = prng(13)
  let detectedCount = 0
  for (let round = 0; round < 12; round++) {
    const cut = temporary()
    cpSync(directory, cut, { recursive: true })
    const wal = join(cut, 'raft.db-wal')
    truncateSync(wal, Math.floor(random() * statSync(wal).size))
    const found = await tryLoad(cut)
    if ('saved' in found)
      assert.ok((found.saved?.entries.at(-1)?.index ?? 0) >= acknowledged, `round ${round}`)
    else assert.is(codeOf(found.failure), 'E_DISK_DAMAGED', `round ${round}`)
    if ('failure' in found) detectedCount += 1
    rmSync(cut, { recursive: true })
  }
  assert.ok(detectedCount >= 8, `${detectedCount} of 12 truncations were detected`)
})

files('an emptied database file is detected', async ({ directory }) => {
  await fillLog(directory, 3)
  truncateSync(join(directory, 'raft.db'), 0)
  const found = await tryLoad(directory)
  assert.ok('failure' in found && found.failure instanceof Failure)
  assert.is(found.failure.code, 'E_DISK_DAMAGED')
  assert.match(found.failure.hint ?? '', /tutti repair/)
})

files('a file that is not a database is reported as damage, without a crash', async ({ directory }) => {
  writeFileSync(
    join(directory, 'raft.db'),
    'this is no database, but it is longer than nothing at all'.repeat(100),
  )
  const found = await tryLoad(directory)
  assert.is('failure' in found ? codeOf(found.failure) : null, 'E_DISK_DAMAGED')
})

files('opening a log that is already open fails with E_CONFLICT', async ({ directory }) => {
  const first = openLog(directory)
  await first.load()
  const found = await tryLoad(directory)
  assert.is('failure' in found ? codeOf(found.failure) : null, 'E_CONFLICT')
  await first.close()
})

files(
  'an older daemon without the directory lock is detected by its open log, and no file is touched',
  async context => {
    const { directory } = context
    const log = openLog(directory)
    await log.load()
    const before = readdirSync(directory).sort()
    const refused = await lockDirectory(directory).catch((thrown: unknown) => thrown)
    assert.is(codeOf(refused), 'E_CONFLICT')
    assert.equal(readdirSync(directory).sort(), before)
    await log.close()
    const lock = await lockDirectory(directory)
    assert.is(codeOf(await lockDirectory(directory).catch((thrown: unknown) => thrown)), 'E_CONFLICT')
    lock.release()
    const next = await lockDirectory(directory)
    next.release()
  },
)

files('no log operation releases the file lock', async ({ directory }) => {
  const path = join(directory, 'raft.db')
  const copy = join(directory, 'copy')
  mkdirSync(copy)
  const log = openLog(directory)
  const steps: readonly (readonly [string, () => Promise<unknown>])[] = [
    ['load', () => log.load()],
    ['write', () => log.write(write({ entries: [entry(1), entry(2)] }))],
    ['copy', () => log.copyTo(copy)],
    ['a rejected second open', () => tryLoad(directory)],
    ['load again', () => log.load()],
  ]
  for (const [what, step] of steps) {
    await step()
    assert.is(findLockHolder(path), process.pid, `after: ${what}`)
  }
  await log.close()
  assert.is(findLockHolder(path), null)
})

files('a copy is an independent log with all writes', async ({ directory }) => {
  const copy = join(directory, 'copy')
  mkdirSync(copy)
  const log = openLog(directory)
  await log.load()
  await log.write(write({ hardState: { term: 3, vote: 'a', commit: 1 }, entries: [entry(1), entry(2)] }))
  await log.copyTo(copy)
  await log.write(write({ entries: [entry(3)] }))
  await log.copyTo(copy)
  const saved = await log.load()
  await log.close()
  assert.equal(readdirSync(copy).sort(), ['raft.db', 'raft.tail'])
  assert.equal(await tryLoad(copy), { saved })
  assert.is(saved?.entries.length, 3)
})

files(
  'a full disk fails the write atomically, and writes resume after a load once there is space',
  async ({ directory }) => {
    const log = openLog(directory, 200_000)
    await log.load()
    let written = 0
    let failure: unknown = null
    while (failure === null && written < 100) {
      const done = log.write(write({ entries: [entry(written + 1, 1, 'x'.repeat(10_000))] }))
      failure = await done.then(
        () => null,
        (thrown: unknown) => thrown,
      )
      if (failure === null) written += 1
    }
    assert.is(codeOf(failure), 'E_DISK_FULL')
    const refused = await log
      .write(write({ entries: [entry(written + 1)] }))
      .catch((thrown: unknown) => thrown)
    assert.is(codeOf(refused), 'E_DISK_FULL', 'no write may follow a lost write')
    assert.is((await log.load())?.entries.length, written)
    await log.write(write({ truncateFrom: 2, entries: [entry(2)] }))
    await log.close()
  },
)

files('compaction reclaims the disk space of dropped entries', async ({ directory }) => {
  const log = openLog(directory)
  await log.load()
  for (let i = 1; i <= 6_000; i += 500)
    await log.write(
      write({ entries: Array.from({ length: 500 }, (_, n) => entry(i + n, 1, 'x'.repeat(800))) }),
    )
  await log.write(write({ compact: { snapshot: metaAt(6_000), firstIndex: 6_001 } }))
  await log.close()
  const again = openLog(directory)
  await again.load()
  // The size of the entries. The file may be shrinking already.
  const before = 6_000 * 800
  await again.write(write({ entries: [entry(6_001)] }))
  for (let waits = 0; statSync(join(directory, 'raft.db')).size > before / 2 && waits < 1_500; waits++)
    await new Promise(resolve => setTimeout(resolve, 20))
  assert.ok(statSync(join(directory, 'raft.db')).size < before / 2)
  await again.close()
})

files(
  'a damaged snapshot falls back to the previous one, and temporary files are removed',
  async ({ directory }) => {
    const store = openSnapshots({ directory, log: silentLog })
    await store.save({ meta: metaAt(10), data: new Uint8Array(600_000).fill(1) })
    await store.save({ meta: metaAt(20), data: new Uint8Array(600_000).fill(2) })
    writeFileSync(join(directory, 'snapshot-1-30.tmp'), 'half')
    const newest = join(directory, 'snapshot-1-20')
    const bytes = readFileSync(newest)
    const { random } = prng(17)
    for (let round = 0; round < 30; round++) {
      const damaged = Buffer.from(bytes)
      const at = Math.floor(random() * damaged.length)
      damaged[at] = damaged[at]! ^ (1 << Math.floor(random() * 8))
      writeFileSync(newest, round % 3 === 0 ? damaged.subarray(0, at) : damaged)
      const loaded = await openSnapshots({ directory, log: silentLog }).load()
      assert.equal(
        loaded.map(({ meta }) => meta.index),
        [10],
        `round ${round}`,
      )
    }
    assert.not(readdirSync(directory).includes('snapshot-1-30.tmp'))
  },
)

files.run()
