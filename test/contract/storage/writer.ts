/**
 * A child process that writes to a log, and prints each acknowledged index. storage.test.ts kills it, or it kills itself
 * once it has reached the given index.
 */
import { writeSync } from 'node:fs'
import { openSqliteLog } from '../../../node/consensus/disk/sqlite-log.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { entry, metaAt, write } from './contract.ts'

const [directory, fatalIndex = 'Infinity'] = process.argv.slice(2)
if (directory === undefined) throw new Error('usage: writer.ts DIRECTORY [INDEX]')
const log = openSqliteLog({ directory, log: silentLog })
const loaded = await log.load()
let last = loaded?.entries.at(-1)?.index ?? loaded?.snapshot?.index ?? 0

for (;;) {
  const group: Promise<void>[] = []
  for (let i = 0; i < 1 + (last % 7); i++) {
    const index = last + 1
    last = index
    const hardState = { term: 1, vote: 'a', commit: index - 1 }
    const done = log.write(write({ hardState, entries: [entry(index, 1, 'x'.repeat(index % 3_000))] }))
    group.push(done.then(() => void writeSync(1, `${index}\n`)))
  }
  if (last % 50 === 0) {
    const firstIndex = last - 20
    group.push(log.write(write({ compact: { snapshot: metaAt(last - 10), firstIndex } })))
  }
  await Promise.all(group)
  if (last >= Number(fatalIndex)) process.kill(process.pid, 'SIGKILL')
}
