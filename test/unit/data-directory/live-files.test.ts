/**
 * Only sqlite opens the database of the log. To close any other descriptor of it ends the locks that this process has on it,
 * and then the next program that comes removes its write-ahead log (sqlite.org/howtocorrupt.html, 2.2).
 */
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

const sourcesWith = (pattern: RegExp): readonly string[] =>
  ['node', 'cli']
    .flatMap(room =>
      readdirSync(ROOT + room, { recursive: true, encoding: 'utf8' }).map(name => `${room}/${name}`),
    )
    // The runtimes copy nothing but what pods have written.
    .filter(path => !path.startsWith('node/runtime/'))
    .filter(path => path.endsWith('.ts') && pattern.test(readFileSync(ROOT + path, 'utf8')))
    .sort()

test('the files of the log are named where sqlite opens them, and where nobody has them open', () => {
  assert.equal(sourcesWith(/['"`/]raft\.db/), [
    'node/consensus/disk/log-database.ts',
    // Asks the system who has a lock on it, and opens nothing.
    'node/data-directory/lock.ts',
    // Under the lock of the directory, with no log open: these remove it, move it aside, and see whether it is there.
    'node/data-directory/node-record.ts',
    'node/recovery/repair.ts',
    'node/recovery/restore.ts',
  ])
})

test('nothing copies files but what is known to copy others', () => {
  assert.equal(sourcesWith(/\b(copyFile|copyFileSync|cp|cpSync)\(/), [
    // The snapshots.
    'node/recovery/log-backup.ts',
  ])
})

test.run()
