/** An exceeded quota is treated as a full disk: the write fails atomically, and the log resumes once there is space. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { buildFailingDisk } from '../../harness/failing-disk.ts'

const CHILD = fileURLToPath(new URL('./quota-child.ts', import.meta.url))

test('writes fail while the quota is exceeded, and resume when it is raised', async () => {
  const disk = buildFailingDisk()
  const directory = mkdtempSync(join(tmpdir(), 'tutti-quota-'))
  const child = fork(CHILD, [directory], { env: { ...process.env, LD_PRELOAD: disk.library } })
  const call = async (command: 'load' | 'write'): Promise<unknown> => {
    const reply = once(child, 'message')
    child.send(command)
    return (await reply)[0]
  }
  try {
    assert.is(await call('load'), 0)
    assert.is(await call('write'), 1)
    disk.fillQuota(directory)
    assert.is(await call('write'), 'E_DISK_FULL')
    assert.is(await call('load'), 1)
    assert.is(await call('write'), 'E_DISK_FULL')
    disk.raiseQuota(directory)
    assert.is(await call('load'), 1)
    assert.is(await call('write'), 2)
    assert.equal(readdirSync(directory).sort(), ['raft.db', 'raft.db-wal', 'raft.tail'])
  } finally {
    const ended = once(child, 'exit')
    child.disconnect()
    await ended
    rmSync(directory, { recursive: true })
    disk.dispose()
  }
})

test.run()
