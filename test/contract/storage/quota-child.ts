/** A child process that loads and writes a log on request. quota.test.ts drives it under a disk quota. */
import { openSqliteLog } from '../../../node/consensus/disk/sqlite-log.ts'
import { failureOf } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { entry, write } from './contract.ts'

const directory = process.argv[2]
if (directory === undefined) throw new Error('usage: quota-child.ts DIRECTORY')
const log = openSqliteLog({ directory, log: silentLog })
let written = 0

/** Returns the number of entries, or the error code if `work` fails. */
const attempt = async (work: () => Promise<unknown>): Promise<string | number> => {
  try {
    await work()
    return written
  } catch (thrown) {
    return failureOf(thrown).code
  }
}

process.on('message', async (command: 'load' | 'write') => {
  const result = await attempt(async () => {
    if (command === 'load') written = (await log.load())?.entries.length ?? 0
    else {
      await log.write(write({ entries: [entry(written + 1, 1, 'x'.repeat(10_000))] }))
      written += 1
    }
  })
  process.send?.(result)
})
process.on('disconnect', () => void log.close())
