/**
 * Only SQLite may open the log database. Closing any other file descriptor of the database releases this process's
 * POSIX locks on it, and the next process that opens the database then removes its write-ahead log
 * (sqlite.org/howtocorrupt.html, 2.2).
 */
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

const sourcesWith = (pattern: RegExp): readonly string[] =>
  ['node', 'cli']
    .flatMap(folder =>
      readdirSync(ROOT + folder, { recursive: true, encoding: 'utf8' }).map(name => `${folder}/${name}`),
    )
    // The runtimes copy only files that pods have written.
    .filter(path => !path.startsWith('node/runtime/'))
    .filter(path => path.endsWith('.ts') && pattern.test(readFileSync(ROOT + path, 'utf8')))
    .sort()

test('raft.db is referenced only by the SQLite store and by code that never opens it', () => {
  assert.equal(sourcesWith(/['"`/]raft\.db/), [
    'node/consensus/disk/log-database.ts',
    // Queries the OS for the holder of the file's lock, and opens nothing.
    'node/data-directory/lock.ts',
    // These hold the data directory lock with no log open. They remove the file, move it aside, or check that it
    // exists.
    'node/data-directory/node-record.ts',
    'node/recovery/repair.ts',
    'node/recovery/restore.ts',
  ])
})

test('only allow-listed modules copy files', () => {
  assert.equal(sourcesWith(/\b(copyFile|copyFileSync|cp|cpSync)\(/), [
    // Copies the systemd unit.
    'cli/commands/setup/start-service.ts',
    // Copies the snapshot files.
    'node/recovery/log-backup.ts',
    // Clones only files below a volume, and follows no symlink.
    'node/volumes/files/capture/large-files.ts',
  ])
})

test.run()
