/** Compares what the databases contain with what their writers have recorded. */
import * as assert from 'uvu/assert'
import type { Databases } from './databases.ts'
import { type Database, type Journal, lastAckMsOf, type Writer } from './journal.ts'

/** Each write also adds 1 to a random account, so an image of two different moments would break this equation. */
const IMBALANCE: Readonly<Record<Database, string>> = {
  postgresql: `SELECT (SELECT sum(abalance) FROM pgbench_accounts) - (SELECT count(*) FROM writes)
    - (SELECT coalesce(sum(delta), 0) FROM pgbench_history)`,
  sqlite: 'SELECT (SELECT sum(balance) FROM accounts) - (SELECT count(*) FROM writes)',
}

export const assertIntact = async (databases: Databases): Promise<void> => {
  const checks = ['--heapallindexed', '--database', 'postgres']
  const { code, stdout, stderr } = await databases.runClient('pg_amcheck', checks)
  assert.is(code, 0, `pg_amcheck: ${stdout}${stderr}`)
  assert.equal(await databases.query('postgresql', IMBALANCE.postgresql), ['0'], 'PostgreSQL is balanced')
  if (!databases.names.includes('sqlite')) return
  const sql = `PRAGMA journal_mode; PRAGMA integrity_check; ${IMBALANCE.sqlite}`
  assert.equal(await databases.query('sqlite', sql), ['wal', 'ok', '0'])
}

/** Returns how many writes of each writer the database has. Asserts that they are the writer's first ones, without gaps. */
const countWrites = async (
  databases: Databases,
  database: Database,
): Promise<ReadonlyMap<string, number>> => {
  const rows = await databases.query(database, 'SELECT writer, count(*), max(number) FROM writes GROUP BY 1')
  return new Map(
    rows.map(row => {
      const [writer = '', count, last] = row.split('|')
      assert.is(count, last, `${writer} has ${count} writes in the database, up to number ${last}`)
      return [writer, Number(count)]
    }),
  )
}

export type Loss = {
  readonly writes: number
  /** From the last write that survived to the last one that was acknowledged. */
  readonly ms: number
}

/**
 * Measures what the database lacks of the writers that were active after `sinceMs`, which must have stopped. Asserts that
 * it has all their writes that were acknowledged before `durableMs`.
 */
export const measureLoss = async (
  databases: Databases,
  database: Database,
  { sinceMs, durableMs }: { readonly sinceMs: number; readonly durableMs: number },
): Promise<Loss> => {
  const stopped = databases.journal.writers(database).slice(0, -1)
  const writers = stopped.filter(writer => lastAckMsOf(writer) > sinceMs)
  assert.ok(writers.length > 0, `a writer of ${database} has stopped`)
  const counts = await countWrites(databases, database)
  const kept = writers.flatMap(({ name, acksMs }) => acksMs.slice(0, counts.get(name) ?? 0))
  const lost = writers.flatMap(({ name, acksMs }) => acksMs.slice(counts.get(name) ?? 0))
  if (lost.length === 0) return { writes: 0, ms: 0 }
  assert.ok(lost[0]! >= durableMs, `${database} lost a write of ${durableMs - lost[0]!} ms before its copy`)
  return { writes: lost.length, ms: lost.at(-1)! - (kept.at(-1) ?? lost[0]!) }
}

/** Asserts that each writer acknowledged its last write before the next writer acknowledged its first. */
export const assertOneWriterAtATime = (journal: Journal, database: Database): void => {
  const writers = journal.writers(database)
  for (const [index, next] of writers.slice(1).entries()) {
    const previous: Writer = writers[index]!
    const overlapMs = lastAckMsOf(previous) - next.acksMs[0]!
    assert.ok(overlapMs < 0, `${previous.name} and ${next.name} both wrote for ${overlapMs} ms`)
  }
}
