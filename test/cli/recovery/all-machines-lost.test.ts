/**
 * Runs the commands of the manual's recovery page: three machines are destroyed, and new ones restore the cluster, its
 * secrets and its volumes from SeaweedFS. There is no systemd here, so `tutti setup` starts the daemon directly.
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { killOrphans } from '../../../cli/demo/orphans.ts'
import type { BackupTargetView } from '../../../node/dialects/native/schema/backup-targets.ts'
import { startS3Server } from '../../harness/backups/servers.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { RESTIC } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { NODE_LAUNCHER } from '../../harness/program/launcher.ts'
import { type Finished, run, until } from '../../harness/run-command.ts'

need(RESTIC)

const WITHIN_MS = 180_000
const NAMES = ['ash', 'birch', 'cedar']
/** The new machines have other addresses. */
const NEW_NETWORK = '127.0.78'
const PAGE = readFileSync(new URL('../../../cli/docs/operations/recovery.md', import.meta.url), 'utf8')
const [PREPARE = [], RESTORE = []] = [...PAGE.matchAll(/```console\n(.*?)```/gs)].map(([, block = '']) =>
  [...block.matchAll(/^(\w+)\$ sudo tutti (.*)$/gm)].map(([, host = '', line = '']) => ({ host, line })),
)

/** The operator's files, which are all that survives beside the bucket. */
const desk = mkdtempSync(join(tmpdir(), 'tutti-desk-'))
let s3: Awaited<ReturnType<typeof startS3Server>>
let cluster: LocalCluster
let clusterId: string

const nodeNamed = (name: string) => cluster.node(NAMES.indexOf(name))
const api = () => cluster.node(0).client(AbortSignal.timeout(WITHIN_MS)).with({ consistency: 'linear' })

const shell = (host: string, line: string): Promise<Finished> => {
  const { connection, directory } = nodeNamed(host)
  const typed = line.replace('s3:https://s3.example.com/backups', s3.url)
  const env = { ...process.env, TUTTI_CONNECT: connection, TUTTI_DATA: directory, NO_COLOR: '1' }
  const script = `hostname ${host} && cd ${desk} && ${typed.replace(/^tutti/, `${process.execPath} ${NODE_LAUNCHER}`)}`
  return run('unshare', ['--uts', 'sh', '-c', script], { timeoutMs: WITHIN_MS, env })
}

const tutti = async (line: string, host = 'ash'): Promise<Finished> => {
  const done = await shell(host, `tutti ${line}`)
  assert.is(done.code, 0, `tutti ${line}: ${done.stderr}`)
  return done
}

/** Runs a command in the environment that the manual sets up for restic. */
const plainRestic = async (line: string): Promise<string> => {
  const lines = [...PAGE.match(/^(set -a|export RESTIC_).*$/gm)!, `${line} --no-cache`]
  const done = await shell('ash', lines.join(' && ').replace('default/data', 'default/orders'))
  assert.is(done.code, 0, done.stderr)
  return done.stdout
}

const setUp = async (host: string, isJoining: boolean): Promise<void> => {
  const token = isJoining ? await cluster.createToken(1) : null
  nodeNamed(host).start({ runtime: 'process', join: isJoining ? cluster.node(0).peerAddress : null, token })
  await nodeNamed(host).ready(AbortSignal.timeout(WITHIN_MS))
}

const follow = async (steps: typeof RESTORE): Promise<void> => {
  assert.ok(steps.length > 0, 'the manual has these commands')
  for (const { host, line } of steps)
    await (line.startsWith('setup') ? setUp(host, line.includes('--join')) : tutti(line, host))
}

const untilTarget = (name: string, what: string, holds: (target: BackupTargetView) => boolean) => {
  let seen: BackupTargetView | undefined
  const poll = async (): Promise<BackupTargetView | null> => {
    seen = (
      await api()
        .backupTargets()
        .catch(() => [])
    ).find(target => target.name === name)
    return seen !== undefined && holds(seen) ? seen : null
  }
  return until(what, WITHIN_MS, poll, () => JSON.stringify(seen), 250)
}

/** Each start of a pod appends the secret to its volume, and reports what the volume then has. */
const deploy = async (name: string, node: string): Promise<void> => {
  const script = `echo "$PASSWORD" >> data/rows; echo $(cat data/rows) >> ${desk}/${name}.starts; exec sleep 1000`
  const container = {
    command: ['sh', '-c', script],
    envFrom: [{ name: 'PASSWORD', config: 'db', key: 'password' }],
    mounts: [{ path: 'data', volume: name }],
  }
  await api().createVolume({ name, node, shared: false })
  writeFileSync(join(desk, 'app.json'), JSON.stringify({ name, pod: { containers: [container] } }))
  await tutti('apply --detach -f app.json')
}

const startsOf = (name: string): readonly string[] =>
  existsSync(join(desk, `${name}.starts`))
    ? readFileSync(join(desk, `${name}.starts`), 'utf8')
        .split('\n')
        .slice(0, -1)
    : []

const untilStarted = (name: string, count: number) =>
  until(`start ${count} of ${name}`, WITHIN_MS, () => startsOf(name).length >= count || null)

test.before(async () => {
  s3 = await startS3Server(desk)
  const lines = Object.entries(s3.env).map(([name, value]) => `${name}=${value}\n`)
  writeFileSync(join(desk, 's3.env'), lines.join(''))
  cluster = await LocalCluster.start(3)
  clusterId = (await api().status()).clusterId
  await api().putConfig('secret', { name: 'db', data: { password: btoa('hunter2') }, create: true })
  for (const [name, node] of Object.entries({ orders: 'ash', users: 'birch', scratch: 'cedar' })) {
    await deploy(name, node)
    await untilStarted(name, 1)
  }
})

test.after(async () => {
  await cluster?.stop()
  await s3?.stop()
  rmSync(desk, { recursive: true, force: true })
})

test('a target with wrong credentials is not stored, and the error does not contain them', async () => {
  writeFileSync(
    join(desk, 'wrong.env'),
    'AWS_ACCESS_KEY_ID=tutti-test\nAWS_SECRET_ACCESS_KEY=not-the-secret\n',
  )
  const done = await shell('ash', `tutti backup-target set ${s3.url} --credentials wrong.env`)
  assert.match(done.stderr, 'rejected the credentials')
  assert.not.match(done.stderr, 'not-the-secret')
  assert.equal(
    (await api().backupTargets()).map(({ name }) => name),
    ['nodes'],
  )
})

test("the state is backed up when a target is set, and again after a volume's first backup", async () => {
  await follow(PREPARE)
  const isComplete = ({ stateBackup }: BackupTargetView): boolean => stateBackup?.isComplete === true
  const first = await untilTarget('default', 'a backup of the state', isComplete)
  await Promise.all([tutti('volume backup orders'), tutti('volume backup users')])
  const second = await untilTarget('default', 'another backup of the state', isComplete)
  assert.is.not(second.stateBackup?.id, first.stateBackup?.id)
  assert.equal([second.volumeCount, second.warnings], [2, []])
})

test('after all machines are destroyed, another key and --verify restore nothing', async () => {
  for (const node of cluster.nodes) node.kill()
  await killOrphans(cluster.directory)
  await cluster.stop()
  cluster = LocalCluster.create(NEW_NETWORK)
  for (const _ of NAMES) cluster.prepare()
  writeFileSync(join(desk, 'other.key'), `tuttikey_${'A'.repeat(43)}`)
  const done = await shell('ash', `tutti ${RESTORE[0]?.line.replace('secrets.key', 'other.key')}`)
  assert.match(done.stderr, 'this recovery key does not open the backups')
  assert.match((await tutti(`${RESTORE[0]?.line} --verify`)).stdout, /workloads +3/)
  assert.not.ok(existsSync(nodeNamed('ash').directory), 'no data directory is created')
})

test('new machines restore the cluster, and each pod starts with its secret on its restored volume', async () => {
  await follow(RESTORE)
  for (const name of ['orders', 'users']) {
    await untilStarted(name, 2)
    assert.equal(startsOf(name), ['hunter2', 'hunter2 hunter2'])
  }
  assert.is((await api().status()).clusterId, clusterId)
  const alive = (await api().nodes()).filter(({ state }) => state !== 'left')
  assert.equal(alive.map(({ name }) => name).sort(), NAMES)
  const volumes = Object.fromEntries((await api().volumes()).map(({ name, node }) => [name, node]))
  assert.equal([volumes.orders, volumes.users], ['ash', 'birch'])
})

test('a pod whose volume has no backup waits, until the user accepts an empty volume', async () => {
  await untilTarget(
    'default',
    'an error for the volume',
    ({ awaitedVolumes: [volume] }) => volume?.error != null,
  )
  assert.match((await tutti('backup-target ls')).stderr, 'volume scratch could not be restored on cedar')
  assert.equal(startsOf('scratch'), ['hunter2'])
  await tutti('volume move scratch cedar --force')
  await untilStarted('scratch', 2)
  assert.equal(startsOf('scratch'), ['hunter2', 'hunter2'])
})

test('the restored cluster backs up under another host name, so its retention spares the earlier backups', async () => {
  await tutti('volume backup orders')
  const listed = await plainRestic('restic snapshots --json')
  const hosts = (JSON.parse(listed) as { hostname: string }[]).map(({ hostname }) => hostname)
  assert.equal([hosts.length, new Set(hosts).size], [2, 2])
})

test("plain restic restores a volume's files with the manual's commands", async () => {
  await plainRestic(/^restic restore .*$/m.exec(PAGE)![0])
  const [root = ''] = readdirSync(join(desk, 'restored'))
  assert.is(readFileSync(join(desk, 'restored', root, 'rows'), 'utf8'), 'hunter2\nhunter2\n')
})

test.run()
