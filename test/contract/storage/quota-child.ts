/** A child process that writes to a log under a full quota, and again once there is room; asked by quota.test.ts. */
import { openSqliteLog } from '../../../node/consensus/disk/sqlite-log.ts'
import { failureOf } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { entry, write } from './contract.ts'

const directory = process.argv[2]
if (directory === undefined) throw new Error('usage: quota-child.ts DIRECTORY')
const log = openSqliteLog({ directory, log: silentLog })
let written = 0

/** The code of the failure, or how many entries are there. */
const attempt = async (work: () => Promise<unknown>): Promise<string | number> => {
  try {
    await work()
    return written
  } catch (thrown) {
    return failureOf(thrown).code
  }
}

process.on('message', async (command: 'load' | 'write') => {
  const answer = await attempt(async () => {
    if (command === 'load') written = (await log.load())?.entries.length ?? 0
    else {
      await log.write(write({ entries: [entry(written + 1, 1, 'x'.repeat(10_000))] }))
      written += 1
    }
  })
  process.send?.(answer)
})
process.on('disconnect', () => void log.close())
