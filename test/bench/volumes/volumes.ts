/**
 * Backups, moves and standby copies of a PostgreSQL database on three lab hosts. Each host has its own file system on a
 * loop device: ext4, where a capture copies files, or XFS, where it uses reflinks.
 */
import { assertIntact } from '../../chaos/volumes/checks.ts'
import { Databases } from '../../chaos/volumes/databases.ts'
import { MKFS_XFS, RESTIC, RSYNC } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'
import { measureBackups, measureScatteredChanges } from './backups.ts'
import { measureCopies } from './copies.ts'

const MEGABYTES = 1_000
const QUICK_MEGABYTES = 100
const INTERRUPTION_S_MAX = 5

const measureMoves = async (
  databases: Databases,
  { trials }: BenchOptions,
  report: Report,
): Promise<void> => {
  report.note('a move: the longest time between two commits of a writer with 20 a second; peer: the target')
  for (let trial = 0; trial < (trials ?? 2); trial++) {
    // An earlier case may have held the writer until now.
    const owner = await databases.waitForWrites(Date.now())
    const sinceMs = Date.now()
    const target = databases.hosts[owner.number % databases.hosts.length]!
    report.progress(`moving from ${owner.name} to ${target.name}`)
    await databases.tutti(['volume', 'move', 'postgresql', target.name])
    const host = await databases.waitForWrites(Date.now())
    if (host !== target) throw new Error(`the database is on ${host.name} after its move to ${target.name}`)
    const interruptedS = databases.journal.longestGapMs('postgresql', sinceMs) / 1_000
    report.note(`the whole move took ${((Date.now() - sinceMs) / 1_000).toFixed(1)} s`)
    report.rows(rowOf('s of interruption by a move', 1, interruptedS, INTERRUPTION_S_MAX))
  }
}

/** Backups are first, because they need a database that nothing else has changed. */
const CASES = {
  backup: measureBackups,
  move: measureMoves,
  pgbench: measureCopies,
  scattered: measureScatteredChanges,
}

export const benchVolumes = async (options: BenchOptions, report: Report): Promise<void> => {
  for (const program of [RESTIC, RSYNC, MKFS_XFS]) need(program)
  const megabytes = options.isQuick ? QUICK_MEGABYTES : MEGABYTES
  const isXfsOmitted = options.isQuick && !options.match.includes('xfs')
  const fileSystems = isXfsOmitted ? (['ext4'] as const) : (['ext4', 'xfs'] as const)
  const plans = fileSystems.flatMap(engineDisk => {
    const cases = Object.entries(CASES).filter(([name]) =>
      options.match.split(',').some(text => `${engineDisk} ${name}`.includes(text)),
    )
    return cases.length === 0 ? [] : [{ engineDisk, cases }]
  })
  if (plans.length === 0)
    throw new Error(`no case matches "${options.match}"; try xfs, move or "ext4 backup"`)
  for (const { engineDisk, cases } of plans) {
    report.progress(`creating ${megabytes} MB on ${engineDisk}`)
    const databases = await Databases.open({ names: ['postgresql'], megabytes, engineDisk })
    const labelled: Report = {
      ...report,
      rows: (...rows) => report.rows(...rows.map(row => ({ ...row, name: `${engineDisk}: ${row.name}` }))),
    }
    try {
      await databases.apply({})
      const [size] = await databases.query('postgresql', "SELECT pg_database_size('postgres') / 1000000")
      report.note(`${engineDisk}: a database of ${size} MB`)
      for (const [, measure] of cases) await measure(databases, options, labelled)
      report.progress('checking the database')
      await assertIntact(databases)
    } finally {
      await databases.cluster.close()
    }
  }
}
