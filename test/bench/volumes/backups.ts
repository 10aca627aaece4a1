/**
 * The time and the traffic of backups. The database runs, but only the benchmark changes it. The baseline is the same
 * restic, which reads the live files directly and is therefore not crash-consistent.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Host } from '../../chaos/host.ts'
import { type Databases, STEP_TIMEOUT_MS } from '../../chaos/volumes/databases.ts'
import { RESTIC } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { must } from '../../harness/run-command.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'

const TARGET = 'bench'
const updateWhere = (condition: string): string =>
  `UPDATE pgbench_accounts SET filler = encode(sha512(convert_to(filler, 'UTF8')), 'base64')::char(84) WHERE ${condition}`
/** What changes before each incremental backup. */
const CHANGES = {
  '1 % of the rows was added': `INSERT INTO pgbench_accounts
    SELECT aid, 1, 0, encode(sha512(int4send(aid)), 'base64')::char(84)
    FROM (SELECT max(aid) FROM pgbench_accounts) last, generate_series(max + 1, max + max / 100) aid`,
  '1 % of the rows, adjacent, was updated': updateWhere(
    'aid <= (SELECT max(aid) / 100 FROM pgbench_accounts)',
  ),
}

const measureSeconds = async (action: () => Promise<unknown>): Promise<number> => {
  must('sync', [])
  const startedMs = performance.now()
  await action()
  return (performance.now() - startedMs) / 1_000
}

/** Returns all bytes that the host has sent, with packet headers and the cluster's own traffic. */
const readSentBytes = ({ link }: Host): number =>
  JSON.parse(must('ip', ['-json', '-statistics', 'link', 'show', link]))[0].stats64.rx.bytes

const measureMegabytes = (path: string): number => Number.parseInt(must('du', ['-sb', path]), 10) / 1e6

const settle = async (databases: Databases): Promise<void> => {
  await databases.query('postgresql', 'VACUUM')
  await databases.query('postgresql', 'CHECKPOINT')
}

export const measureBackups = async (
  databases: Databases,
  _: BenchOptions,
  report: Report,
): Promise<void> => {
  report.note(
    'time of a backup: the whole command; peer: plain restic from the live files into a directory',
    "traffic of a backup: all that the host sends to the default target; peer: the first backup's",
  )
  // A volume with a schedule keeps its capture between backups.
  await databases.apply({ backup: { schedule: 'monthly' } })
  const owner = await databases.waitForWrites(0)
  const { directory } = databases.cluster.lab
  const files = databases.livePath(owner, 'postgresql')
  const restic = (...args: readonly string[]) =>
    owner.execute(
      [
        ...['env', 'RESTIC_PASSWORD=bench', need(RESTIC), '--repo', join(directory, 'plain')],
        ...['--cache-dir', join(directory, 'plain-cache'), ...args],
      ],
      STEP_TIMEOUT_MS,
    )
  mkdirSync(join(directory, 'target'))
  await databases.tutti(['backup-target', 'set', '--name', TARGET, join(directory, 'target')])
  databases.journal.hold(true)

  /** Returns the megabytes sent. */
  const compare = async (what: string, { isFirst }: { readonly isFirst: boolean }): Promise<number> => {
    await settle(databases)
    report.progress(what)
    const plainS = await measureSeconds(async () => {
      if (isFirst) await restic('init')
      await restic('backup', files)
    })
    const backUp = (target: string) => databases.tutti(['volume', 'backup', 'postgresql', '--target', target])
    report.rows(
      rowOf(`s for ${what}, into a directory`, 1, await measureSeconds(() => backUp(TARGET)), plainS),
    )
    const beforeBytes = readSentBytes(owner)
    report.rows(
      rowOf(`s for ${what}, to another node`, 1, await measureSeconds(() => backUp('nodes')), plainS),
    )
    return (readSentBytes(owner) - beforeBytes) / 1e6
  }

  const firstMB = await compare('the first backup', { isFirst: true })
  for (const [change, sql] of Object.entries(CHANGES)) {
    await databases.query('postgresql', sql)
    const plainMB = measureMegabytes(join(directory, 'plain'))
    const sentMB = await compare(`a backup after ${change}`, { isFirst: false })
    report.rows(rowOf(`MB sent after ${change}`, 1, sentMB, firstMB))
    report.note(`plain restic added ${(measureMegabytes(join(directory, 'plain')) - plainMB).toFixed(1)} MB`)
  }
  databases.journal.hold(false)
}

/** The worst case: every hundredth row is on more than half of all pages, and PostgreSQL also logs each of them. */
export const measureScatteredChanges = async (
  databases: Databases,
  _: BenchOptions,
  report: Report,
): Promise<void> => {
  const owner = await databases.waitForWrites(0)
  const backUp = async (): Promise<number> => {
    await settle(databases)
    const beforeBytes = readSentBytes(owner)
    await databases.tutti(['volume', 'backup', 'postgresql', '--target', 'nodes'])
    return (readSentBytes(owner) - beforeBytes) / 1e6
  }
  report.progress('a backup after scattered updates')
  report.note("traffic after scattered updates; peer: the database's size")
  const [size] = await databases.query('postgresql', "SELECT pg_database_size('postgres') / 1000000")
  databases.journal.hold(true)
  await backUp()
  await databases.query('postgresql', updateWhere('aid % 100 = 0'))
  report.rows(rowOf('MB sent after every hundredth row was updated', 1, await backUp(), Number(size)))
  databases.journal.hold(false)
}
