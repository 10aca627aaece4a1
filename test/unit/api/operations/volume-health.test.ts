/** The doctor, the metrics and `tutti volume ls` report the same state of backups and standby copies. */
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { formatBackup, formatCopies, formatNotes } from '../../../../cli/output/volume-protection.ts'
import { checkProtection, findProtection } from '../../../../node/api/operations/doctor/volumes.ts'
import { putRecord, STATE_BACKUP_KIND } from '../../../../node/backups/records.ts'
import { formatMetrics } from '../../../../node/dialects/metrics/text.ts'
import { volumeFamilies } from '../../../../node/dialects/metrics/volumes.ts'
import { protectionViewOf } from '../../../../node/dialects/native/views/volumes.ts'
import {
  type Command,
  type NodeId,
  VOLUME_KIND,
  type VolumePolicy,
  volumeRefOf,
} from '../../../../scheduler/index.ts'
import { AT_MS, apiWorld } from '../../../harness/api/world.ts'

const [ASH, BIRCH] = ['peer-ash', 'peer-birch'] as [NodeId, NodeId]
const HOUR_MS = 3_600_000
const NOW_MS = AT_MS + 3 * HOUR_MS
const POLICY = { replicas: 2, backup: { schedule: '0 3 * * *', keep: { last: 3 } } }
const FAILURE = { atMs: NOW_MS, code: 'E_BACKUP_FAILED', message: 'the target is full' }

/** A cluster with the volume `data` on ash. */
const withVolume = (policy?: VolumePolicy) => {
  const { log } = apiWorld(['ash', 'birch', 'cedar'])
  const commit = (command: object): void => void log.commit({ atMs: NOW_MS, ...command } as Command)
  const row = () => VOLUME_KIND.get(log.state, 'data')!
  const spec = { type: 'volume', name: 'data', node: ASH, ...(policy && { policy }) }
  commit({ type: 'object/Put', spec, checkIndex: null })
  return {
    commit,
    /** Commits a `volume/…` command with the guards of either kind. */
    report(type: string, fields: object): void {
      const { name, createdIndex } = volumeRefOf(row())
      commit({ type: `volume/${type}`, name, createdIndex, volumes: [volumeRefOf(row())], ...fields })
    },
    diagnose(lacks = ['restic', 'rsync']) {
      const views = ['ash', 'birch', 'cedar'].map(from => ({ from, mtu: null, sights: [], lacks }))
      const diagnoses = checkProtection(findProtection(log.state, [ASH], NOW_MS), views)
      return Object.fromEntries(diagnoses.map(({ check, state, text }) => [check, `${state}: ${text}`]))
    },
    families: () => volumeFamilies(log.state, NOW_MS),
    scrape: () => formatMetrics(volumeFamilies(log.state, NOW_MS)),
    list() {
      const view = protectionViewOf(
        { state: log.state, nowMs: NOW_MS },
        { spec: row().spec, status: row().status ?? null },
      )
      return [formatBackup(view), formatCopies(view), formatNotes(view)]
    },
  }
}

const healthy = () => {
  const cluster = withVolume(POLICY)
  cluster.report('SetStandbys', { standbys: [BIRCH] })
  cluster.report('ReportCopy', { node: BIRCH, copy: { id: 'c1', asOfMs: NOW_MS - 8_000 } })
  cluster.report('BackedUp', { node: ASH, last: { id: 'b1', atMs: AT_MS, bytes: 1, addedBytes: 1 } })
  return cluster
}

test('a cluster without policies has no diagnosis, sample or column, although it lacks both programs', () => {
  const cluster = withVolume()
  assert.equal([cluster.diagnose(), cluster.scrape().trim(), cluster.list()], [{}, '', [null, null, null]])
})

test('the doctor names a missing program only on the nodes that need it', () => {
  assert.is(withVolume({ replicas: 2 }).diagnose().programs, 'failure: rsync is missing on ash')
  assert.is(healthy().diagnose(['restic']).programs, 'failure: restic is missing on ash, birch')
  assert.match(healthy().diagnose([]).programs!, /^ok/)
})

test('a healthy volume shows the ages of its backup and its copy', () => {
  const cluster = healthy()
  assert.equal(cluster.list(), ['3h ago', 'birch 8s ago', null])
  assert.match(cluster.diagnose()['standby copies']!, /^ok/)
  assert.match(cluster.diagnose().backups!, /^warning: there is no recovery key/)
  assert.match(cluster.scrape(), `tutti_volume_backup_timestamp_seconds{volume="data"} ${AT_MS / 1_000}\n`)
  assert.match(
    cluster.scrape(),
    `tutti_volume_copy_timestamp_seconds{volume="data",member="birch"} ${NOW_MS / 1_000 - 8}\n`,
  )
  assert.not.match(cluster.scrape(), /_(failed|overdue|stale|copies)\{.*\} 1/)
})

test('a missing or stale copy and an overdue or failed backup appear everywhere', () => {
  assert.equal(withVolume(POLICY).list(), ['none yet', '1 missing', null])
  assert.match(withVolume(POLICY).scrape(), 'tutti_volume_missing_copies{volume="data"} 1\n')
  const cluster = healthy()
  cluster.report('Alert', { isStale: true, isOverdue: true })
  assert.equal(cluster.list(), ['3h ago, overdue', 'birch 8s ago, stale', null])
  assert.is(cluster.diagnose().backups, 'failure: the backup of data is overdue')
  assert.is(cluster.diagnose()['standby copies'], 'warning: the newest copy of data is stale')
  cluster.report('BackedUp', { node: ASH, failure: FAILURE })
  assert.is(cluster.list()[0], '3h ago, failed')
  assert.is(cluster.diagnose().backups, 'failure: the last backup of data failed: the target is full')
  for (const name of ['backup_failed', 'backup_overdue', 'copy_stale'])
    assert.match(cluster.scrape(), `tutti_volume_${name}{volume="data"} 1\n`)
})

test("a failed and overdue backup of the cluster's state is reported", () => {
  const cluster = healthy()
  cluster.commit(putRecord(STATE_BACKUP_KIND, 'nodes', { sinceMs: AT_MS, failure: FAILURE }))
  assert.match(cluster.diagnose().backups!, "failure: the last backup of the cluster's state to nodes failed")
  for (const name of ['failed', 'overdue'])
    assert.match(cluster.scrape(), `tutti_state_backup_${name}{target="nodes"} 1\n`)
})

test('a pending promotion and set-aside data are listed', () => {
  const cluster = healthy()
  cluster.report('Promote', { to: BIRCH, copyId: 'c1', isForced: true })
  assert.is(cluster.list()[2], 'promotion pending')
  cluster.report('Activated', { node: BIRCH })
  cluster.report('ReportAside', { node: ASH, added: 'aside-1' })
  assert.is(cluster.list()[2], 'data set aside on ash')
})

test('the alert rules use only metrics that exist', () => {
  const rules = readFileSync(new URL('../../../../cli/monitoring/alerts.yml', import.meta.url), 'utf8')
  const used = rules.match(/\btutti_(?:volume|state_backup)_[a-z_]+/g) ?? []
  const known = withVolume()
    .families()
    .map(({ name }) => name)
  assert.ok(used.length > 0, 'there are such rules')
  assert.equal(
    used.filter(name => !known.includes(name)),
    [],
  )
})

test.run()
