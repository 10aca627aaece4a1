/** The log file of a node: its permissions, and behaviour on a full disk. */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createLog, openLogWriter } from '../../node/diagnostics/log.ts'

test('logging to a full disk throws no uncaught exception', async () => {
  const uncaught: unknown[] = []
  const note = (thrown: unknown): void => void uncaught.push(thrown)
  process.on('uncaughtException', note)
  try {
    const log = createLog({ level: 'info', write: openLogWriter('/dev/full') })
    for (let line = 0; line < 100; line++) log.error('raft stopped after a disk error', { line })
    await new Promise(resolve => setTimeout(resolve, 50))
  } finally {
    process.off('uncaughtException', note)
  }
  assert.equal(uncaught, [])
})

test('the log file has mode 600 and contains no token', () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-log-'))
  try {
    const file = join(directory, 'logs', 'node.log')
    createLog({ level: 'info', write: openLogWriter(file) }).info('started', { token: 'tutti1_x' })
    assert.is(statSync(file).mode & 0o777, 0o600)
    const text = readFileSync(file, 'utf8')
    assert.ok(text.includes('started') && !text.includes('tutti1_x'))
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
})

test('a log file that cannot be opened is reported with its path', () => {
  assert.throws(
    () => openLogWriter('/dev/null/node.log'),
    /the log file \/dev\/null\/node.log cannot be opened/,
  )
})

test.run()
