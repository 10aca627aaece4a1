/** Backups and restores of volumes with the real restic, on nodes whose pods are processes. The tests form one story. */
import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import type { CreatedBackupView, VolumeJobLine } from '../../../node/dialects/native/schema/volume-backups.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { ATTR, RESTIC, RSYNC } from '../../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { attempt, type Finished, must, run, until } from '../../harness/run-command.ts'

needRoot()
for (const program of [RESTIC, RSYNC, ATTR]) need(program)

const WITHIN_MS = 90_000
const MIB = 1024 * 1024
/** Incompressible, so that it is the largest pack of a repository. */
const BLOB = randomBytes(MIB)
const story = suite('backups of volumes')
let cluster: LocalCluster
let first: CreatedBackupView

const pathOf = (...names: string[]): string => join(cluster.directory, ...names)
/** The volumes begin on cedar. Requests go to ash, which forwards them. */
const live = (file = '', node = 'cedar', volume = 'data'): string => pathOf(node, 'volumes', volume, file)
const read = (path: string): string => (fs.existsSync(path) ? fs.readFileSync(path, 'utf8') : '')
const repository = (...names: string[]): string => pathOf('disk', 'volumes', 'default', 'data', ...names)
const client = (signal = AbortSignal.timeout(WITHIN_MS)) => cluster.node(0).client(signal)
const tutti = (line: string): Promise<Finished> => cluster.tutti(cluster.node(0), line.split(' '))
const cedar = (): DemoNode => cluster.node(2)
const restart = async (): Promise<void> => {
  await until('the exit of cedar', WITHIN_MS, () => cedar().hasEnded() || null)
  cluster.restart(cedar())
  await cedar().ready(AbortSignal.timeout(WITHIN_MS))
  await untilCedarIs('alive')
}

const untilCedarIs = (state: string) =>
  until(
    `cedar to be ${state}`,
    WITHIN_MS,
    async () => (await client().nodes()).some(node => node.name === 'cedar' && node.state === state) || null,
  )

const succeed = async (line: string): Promise<Finished> => {
  const done = await tutti(line)
  assert.is(done.code, 0, done.stderr)
  return done
}

const finish = async <Item>(lines: AsyncIterable<VolumeJobLine<Item>>): Promise<readonly Item[]> => {
  for await (const line of lines) {
    if (line.type === 'done') return line.items
    if (line.type === 'error') throw new Error(JSON.stringify(line.error))
  }
  throw new Error('the stream has no result')
}

const listFiles = (directory: string): string[] =>
  fs
    .readdirSync(directory, { recursive: true, withFileTypes: true })
    .flatMap(entry => (entry.isFile() ? [join(entry.parentPath, entry.name)] : []))
    .sort()

const findOn = (node: string, pattern: RegExp): string[] =>
  must('sh', ['-c', 'find "$0" 2>/dev/null; true', pathOf(node)])
    .split('\n')
    .filter(path => pattern.test(path))

const largestPack = (): string =>
  listFiles(repository('data')).sort((a, b) => fs.statSync(b).size - fs.statSync(a).size)[0]!

const runningPod = (node = 'cedar') =>
  until(
    `db.1 to run on ${node}`,
    WITHIN_MS,
    async () => (await client().pods()).find(pod => pod.state === 'running' && pod.node === node)?.id ?? null,
  )

const apply = async (backup?: object): Promise<void> => {
  const mounts = [
    { path: 'data', volume: 'data', backup },
    { path: 'wal', volume: 'wal' },
  ]
  fs.writeFileSync(
    pathOf('db.json'),
    JSON.stringify({ name: 'db', pod: { containers: [{ command: ['sleep', '1000'], mounts }] } }),
  )
  await succeed(`apply -f ${pathOf('db.json')}`)
}

/** Asserts that `act` leaves the live files, their pod and the repository on `disk` as they were. */
const changesNothing = async (act: () => Promise<void>): Promise<void> => {
  const look = async () => [
    await runningPod(),
    must('sha256sum', [
      ...listFiles(live()),
      ...listFiles(repository('snapshots')),
      ...listFiles(repository('data')),
    ]),
  ]
  const before = await look()
  await act()
  await until('the download to be deleted', WITHIN_MS, () => findOn('cedar', /restore-/).length === 0 || null)
  assert.equal(await look(), before)
}

/** Runs `act` while a file is elsewhere. */
const without = async (path: string, act: () => Promise<void>): Promise<void> => {
  const content = fs.readFileSync(path)
  fs.rmSync(path)
  try {
    await act()
  } finally {
    fs.rmSync(path, { force: true })
    fs.writeFileSync(path, content)
  }
}

const assertFails = async (line: string, pattern: RegExp): Promise<void> => {
  const { code, stderr } = await tutti(line)
  assert.is.not(code, 0, `${line} fails`)
  assert.match(stderr, pattern, stderr)
}

story.before(async () => {
  cluster = await LocalCluster.start(3)
  fs.mkdirSync(pathOf('disk'))
  must('mount', ['-t', 'tmpfs', '-o', 'size=8m', 'tmpfs', pathOf('disk')])
  cluster.undo.push(() => attempt('umount', ['-l', pathOf('disk')]))
  fs.writeFileSync(pathOf('secrets.key'), `${(await client().createRecoveryKey()).key}\n`)
  await succeed(`backup-target set ${pathOf('disk')} --name disk`)
  for (const name of ['data', 'wal']) await client().createVolume({ name, node: 'cedar', shared: false })
  await apply()
  await runningPod()
  fs.writeFileSync(live('blob'), BLOB)
  fs.writeFileSync(live('row'), 'one', { mode: 0o640 })
  fs.writeFileSync(live('log', 'cedar', 'wal'), 'one')
  fs.linkSync(live('row'), live('link'))
  fs.symlinkSync('/etc', live('outside'))
  must('setfattr', ['-n', 'user.mark', '-v', 'kept', live('row')])
  fs.chownSync(live(), 999, 998)
  fs.chmodSync(live(), 0o2750)
})
story.after(() => cluster?.stop())

story('a group is backed up from one instant to another node, with progress', async () => {
  const { stdout, stderr } = await succeed('volume backup data -o json')
  const [data, wal] = JSON.parse(stdout).items as CreatedBackupView[]
  first = data!
  assert.match(stderr, 'data: uploading')
  assert.equal([first.volume, first.target, first.group, wal?.at], ['data', 'nodes', ['wal'], first.at])
  assert.is.not(first.node, 'cedar')
  assert.ok(first.addedBytes >= MIB, 'the first backup has all data')
})

story('a restore to a new name keeps owners, modes, links and extended attributes', async () => {
  await finish(client().restoreVolume('data', { as: 'copy', on: 'birch' }))
  const copy = (file = ''): string => live(file, 'birch', 'copy')
  const { uid, gid, mode } = fs.statSync(copy())
  assert.equal([uid, gid, mode & 0o7777], [999, 998, 0o2750])
  assert.ok(fs.readFileSync(copy('blob')).equals(BLOB), 'the content is the same')
  assert.is(fs.statSync(copy('link')).ino, fs.statSync(copy('row')).ino)
  assert.is(fs.readlinkSync(copy('outside')), '/etc')
  assert.is(must('getfattr', ['--only-values', '--absolute-names', '-n', 'user.mark', copy('row')]), 'kept')
})

story('a full target fails the backup, and loses nothing', async () => {
  await finish(client().backUpVolume('data', { target: 'disk', only: true }))
  fs.writeFileSync(live('large'), randomBytes(12 * MIB))
  await changesNothing(() => {
    // restic leaves such a file if it is interrupted while it writes a pack.
    fs.writeFileSync(`${largestPack()}-tmp-123`, 'partial')
    return assertFails('volume backup data --only --target disk', /backup target disk.* is full/)
  })
  fs.rmSync(live('large'))
})

story('a wrong password fails the backup, and loses nothing', async () => {
  // Only the recovery key remains, as if the repository belonged to another cluster.
  const keys: { id: string; current: boolean }[] = JSON.parse(
    must('restic', ['--no-cache', '-r', repository(), '-p', pathOf('secrets.key'), 'key', 'list', '--json']),
  )
  const { id } = keys.find(({ current }) => !current)!
  await changesNothing(() =>
    without(listFiles(repository('keys')).find(path => path.includes(id))!, () =>
      assertFails('volume backup data --only --target disk', /does not accept the password/),
    ),
  )
})

story('a damaged repository fails a restore before it touches the volume', () =>
  changesNothing(async () => {
    const pack = largestPack()
    const damaged = fs.readFileSync(pack).fill(0, 1_000, 2_000)
    await without(pack, async () => {
      fs.writeFileSync(pack, damaged)
      await assertFails('volume restore data --target disk --yes', /is damaged/)
    })
  }),
)

story('a restore that is interrupted by its client or by a crash changes nothing', async () => {
  const pack = largestPack()
  /** restic blocks on a named pipe, so the download cannot complete. */
  const interrupt = (start: () => Promise<void>): Promise<void> =>
    changesNothing(() =>
      without(pack, async () => {
        must('mkfifo', [pack])
        await start()
      }),
    )
  const downloading = () =>
    until('the download', WITHIN_MS, () => findOn('cedar', /restore-.*partial\/./).length || null)
  await interrupt(async () => {
    const cancel = new AbortController()
    const restoring = finish(client(cancel.signal).restoreVolume('data', { target: 'disk' })).catch(
      () => null,
    )
    await downloading()
    cancel.abort()
    assert.is(await restoring, null)
    await until('the cancellation', WITHIN_MS, () => findOn('cedar', /restore-/).length === 0 || null)
  })
  await interrupt(async () => {
    const restoring = assertFails(
      'volume restore data --target disk --yes',
      /cancelled restore changes nothing/,
    )
    await downloading()
    cedar().kill()
    await restoring
    await restart()
  })
})

story("plain restic reads the backup with the manual's commands, after all those failures", async () => {
  const page = read(new URL('../../../cli/docs/guides/backups.md', import.meta.url).pathname)
  const [, commands = ''] = /```sh\n(export RESTIC_REPOSITORY[^`]+)```/.exec(page) ?? []
  const script = `cd "$0"; export RESTIC_CACHE_DIR=cache\n${commands.replace('/mnt/backups', 'disk')}`
  const { code, stderr } = await run('sh', ['-ec', script, cluster.directory], { timeoutMs: WITHIN_MS })
  assert.is(code, 0, stderr)
  const [root = '', ...others] = fs.readdirSync(pathOf('restored'))
  assert.equal([read(pathOf('restored', root, 'row')), others], ['one', []])
  assert.ok(fs.readFileSync(pathOf('restored', root, 'blob')).equals(BLOB), 'the content is the same')
})

story(
  'a restore in place replaces a whole group, restarts its pod and sets the previous files aside',
  async () => {
    for (const path of [live('row'), live('log', 'cedar', 'wal')]) fs.writeFileSync(path, 'two')
    const pod = await runningPod()
    await assertFails(`volume restore data ${first.id} --group`, /--yes/)
    await assertFails(`volume restore data ${first.id} --target nodes --yes`, /belongs to a group with wal/)
    await succeed(`volume restore data ${first.id} --target nodes --group --yes`)
    assert.equal([read(live('row')), read(live('log', 'cedar', 'wal'))], ['one', 'one'])
    assert.is.not(await runningPod(), pod)
    assert.equal(findOn('cedar', /aside-.*\/(row|log)$/).map(read), ['two', 'two'])
  },
)

story('a schedule runs its hooks, and its retention removes only scheduled backups', async () => {
  const log = pathOf('hooks')
  const hook = (word: string): string[] => ['sh', '-c', `echo ${word} >> ${log}`]
  await apply({
    schedule: '*/2 * * * * *',
    keep: 1,
    target: 'nodes',
    before: hook('before'),
    after: hook('after'),
  })
  await until('the third backup', WITHIN_MS, () => read(log).startsWith('before\nafter\n'.repeat(3)) || null)
  await apply()
  fs.writeFileSync(live('row'), 'three')
  // It waits for the scheduled backup that is still running.
  const [latest] = await finish(client().backUpVolume('data', { target: 'nodes' }))
  assert.ok(latest!.addedBytes < MIB / 10, `the backup is incremental: ${latest?.addedBytes}`)
  const { items } = await client().volumeBackups('data', 'nodes')
  assert.match(items.map(({ scheduled }) => (scheduled ? 's' : 'm')).join(''), /^ms{1,2}m$/)
})

story(
  'a volume is restored on another node while its own is dead, which later sets its files aside',
  async () => {
    fs.writeFileSync(live('row'), 'four')
    cedar().kill()
    await untilCedarIs('dead')
    const restore = 'volume restore data --target nodes --group --yes'
    await assertFails(restore, /--on NODE/)
    await assertFails(`${restore} --on birch`, /db\.1 may still write/)
    await succeed(`${restore} --on birch --force`)
    await runningPod('birch')
    assert.is(read(live('row', 'birch')), 'three')
    await restart()
    await until(
      'the diverged files to be set aside',
      WITHIN_MS,
      () =>
        findOn('cedar', /aside-.*\/row$/)
          .map(read)
          .includes('four') || null,
    )
  },
)

story('a removed volume can be restored, and its backups can be removed', async () => {
  await succeed('rm db --yes')
  await until('the removal of the volume', WITHIN_MS, () =>
    client()
      .removeVolume('wal', { force: false })
      .catch(() => null),
  )
  const [restored] = await finish(client().restoreVolume('wal', { target: 'nodes', only: true }))
  assert.equal([restored?.replaced, read(live('log', 'ash', 'wal'))], [false, 'one'])
  await succeed(`volume rm-backup wal ${restored?.backup.id} --yes`)
  const { stdout } = await succeed('volume backups wal --target nodes')
  assert.match(stdout, /^BACKUP.*\n[0-9a-f]{8} .* nodes .* manual +data\n$/)
})

story.run()
