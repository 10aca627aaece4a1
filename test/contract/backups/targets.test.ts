/** Backup targets with real restic: on another node over libp2p, in a directory, and on a real SFTP server. */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { connectTargets } from '../../../node/backups/connect.ts'
import { listRepositories, putRecord, RESTORE_KIND, TARGET_KIND } from '../../../node/backups/records.ts'
import { sealRecoveryKey, sealTarget } from '../../../node/backups/sealing.ts'
import type { Repository } from '../../../node/backups/targets/repository.ts'
import { type TargetRequest, validateTarget } from '../../../node/backups/targets/settings.ts'
import { openTunnel } from '../../../node/backups/targets/tunnel.ts'
import type { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog as log } from '../../../node/diagnostics/log.ts'
import { createVault } from '../../../node/secrets/vault.ts'
import { generateIdentity } from '../../../node/transport/identity.ts'
import { createLibp2pTransport } from '../../../node/transport/libp2p.ts'
import { createNodeKeys } from '../../../node/transport/node-keys.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { createSshKey, startSftpServer } from '../../harness/backups/servers.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import { RESTIC } from '../../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { attempt, must, run, until } from '../../harness/run-command.ts'
import { nodeFacts, SECRET } from '../../unit/scheduler/fixtures.ts'
import { mesh } from '../transport/world.ts'

need(RESTIC)
needRoot()

const PATH = 'volumes/default/data'
const clock = systemClock()
const root = mkdtempSync(join(tmpdir(), 'tutti-targets-'))
const cluster = fakeLog()
const undo: (() => unknown)[] = []

const directory = (name: string): string => {
  mkdirSync(join(root, name), { recursive: true })
  return join(root, name)
}

const smallDisk = (name: string): string => {
  must('mount', ['-t', 'tmpfs', '-o', 'size=8m', 'tmpfs', directory(name)])
  undo.push(() => attempt('umount', ['--lazy', join(root, name)]))
  return join(root, name)
}

const startNode = async (name: string, dataDirectory: string) => {
  const identity = await generateIdentity()
  const self = identity.peerId as NodeId
  const transport = await createLibp2pTransport({ ...identity, listen: '127.0.0.1:0', clock, log })
  const consensus = cluster.consensus(self)
  const vault = createVault({ self, consensus, keys: createNodeKeys(identity), clock, log })
  const backups = connectTargets({ self, dataDirectory, consensus, vault, transport, clock })
  await transport.start()
  undo.push(backups.stop, vault.stop, () => transport.stop())
  const facts = nodeFacts(name, { id: self })
  return { id: self, facts, dataDirectory, transport, vault, targets: await backups.targets() }
}

type TestNode = Awaited<ReturnType<typeof startNode>>
let ash: TestNode
let birch: TestNode

test.before(async () => {
  ash = await startNode('ash', directory('ash'))
  birch = await startNode('birch', smallDisk('birch'))
  const row = { id: 'c1', name: 'demo', publicKey: 'p', privateKey: 'k', createdAtMs: 0 }
  cluster.commit({ type: 'cluster/Init', atMs: 1, cluster: row, node: ash.facts })
  const token = { id: 't', kind: 'join', secretHash: SECRET, role: 'viewer', labels: {}, uses: 1 } as const
  cluster.commit({ type: 'token/Create', atMs: 1, token: { ...token, expiresAtMs: 1e15 } })
  cluster.commit({ type: 'node/Join', atMs: 2, node: birch.facts, tokenId: 't', secretHash: SECRET })
  await mesh(ash.transport, birch.transport)
})

test.after(async () => {
  for (const step of undo.reverse()) await step()
  rmSync(root, { recursive: true, force: true })
})

const rejects = async (work: Promise<unknown>, code: string, message: RegExp): Promise<void> => {
  const thrown = await work.then(
    () => null,
    (failure: Failure) => failure,
  )
  assert.is(thrown?.code, code, `${thrown?.code}: ${thrown?.message}: ${thrown?.why}`)
  assert.match(thrown?.message ?? '', message)
}

const using = async (opening: Promise<Repository>, args: readonly string[], cwd = root): Promise<Buffer> => {
  const repository = await opening
  return repository.run(args, { cwd }).finally(repository.close)
}

const backUp = (target: string | undefined, content: Uint8Array | string): Promise<unknown> => {
  writeFileSync(join(directory('source'), 'file'), content)
  return using(ash.targets.openForWriting(target, PATH), ['backup', 'file'], directory('source'))
}

const read = async (node: TestNode, target: string): Promise<Buffer> => {
  const location = (await node.targets.find(PATH)).find(each => each.target === target)
  assert.ok(location, `${target} has the repository`)
  return using(node.targets.openForReading(location, PATH), ['dump', 'latest', '/file'])
}

const setTarget = async (name: string, request: TargetRequest): Promise<void> => {
  const record = await sealTarget(ash.vault, name, validateTarget(request))
  cluster.commit({ ...putRecord(TARGET_KIND, name, record), atMs: 3 })
}

let recoveryKey = ''

const createRecoveryKey = async (): Promise<string> => {
  const key = await ash.vault.createRecoveryKey({ who: 'local', from: null })
  const write = await sealRecoveryKey(ash.vault, cluster.state.cluster!.recoveryKey!.id, key)
  cluster.commit({ ...write, atMs: 3 })
  recoveryKey = key
  return key
}

const plainRestic = (repository: string, password: string, ...args: string[]) =>
  run('restic', ['--no-cache', '-r', repository, ...args], {
    timeoutMs: 120_000,
    env: { ...process.env, RESTIC_PASSWORD: password },
  })

const CONTENT = randomBytes(2 * 1024 * 1024)
const onBirch = (): string => join(birch.dataDirectory, 'backups', PATH)

test('without set-up or a recovery key, a backup goes to another node, and can be read from there', async () => {
  await backUp(undefined, CONTENT)
  assert.equal(await ash.targets.find(PATH), [{ target: 'nodes', node: birch.id }])
  assert.ok((await read(ash, 'nodes')).equals(CONTENT), 'the content is the same')
  assert.equal(readdirSync(join(ash.dataDirectory, 'restic', 'tmp')), [])
})

test('a backup that does not fit on that node leaves its reserve and the earlier backup', async () => {
  await rejects(backUp(undefined, randomBytes(5.5 * 1024 * 1024)), 'E_BACKUP_FULL', /on birch is full/)
  const { bavail, blocks } = statfsSync(birch.dataDirectory)
  assert.ok(bavail / blocks > 0.6, 'the space of the failed backup is free again')
})

test('a later recovery key opens the repository with plain restic, until another one replaces it', async () => {
  const location = { target: 'nodes', node: birch.id }
  const first = await createRecoveryKey()
  await ash.targets.updateKeys(location, PATH)
  const second = await createRecoveryKey()
  await ash.targets.updateKeys(location, PATH)
  assert.match((await plainRestic(onBirch(), first, 'snapshots')).stderr, 'wrong password')
  const checked = await plainRestic(onBirch(), second, 'check', '--read-data')
  assert.match(checked.stdout, '1 / 1 snapshots', checked.stderr)
  assert.is(checked.code, 0, checked.stderr)
})

test('a damaged repository is reported as damaged', async () => {
  for (const name of readdirSync(join(onBirch(), 'index'))) {
    const bytes = readFileSync(join(onBirch(), 'index', name))
    writeFileSync(join(onBirch(), 'index', name), bytes.reverse())
  }
  await rejects(read(ash, 'nodes'), 'E_BACKUP_DAMAGED', /on birch is damaged/)
})

test('a repository that has vanished fails one backup, instead of being replaced silently', async () => {
  rmSync(onBirch(), { recursive: true })
  await rejects(backUp(undefined, 'new'), 'E_BACKUP_DAMAGED', /has vanished/)
  assert.not.ok(existsSync(onBirch()), 'nothing was created')
})

test('a directory must exist, is read through the node that wrote it, and keeps its reserve', async () => {
  const missing = validateTarget({ url: join(root, 'unmounted') })
  await rejects(ash.targets.verify('disk', missing), 'E_BACKUP_FAILED', /does not exist on this node/)
  const disk = smallDisk('disk')
  await setTarget('disk', { url: disk })
  await backUp('disk', 'on a disk')
  const reading = birch.targets.openForReading({ target: 'disk', node: ash.id }, PATH)
  assert.is(String(await using(reading, ['dump', 'latest', '/file'])), 'on a disk')
  assert.equal(
    await birch.targets.find(PATH),
    [{ target: 'disk', node: birch.id }],
    'a shared mount counts once',
  )
  writeFileSync(join(disk, 'other'), Buffer.alloc(7.5 * 1024 * 1024))
  await rejects(backUp('disk', 'more'), 'E_BACKUP_FULL', /is full/)
})

test('the lock of a killed restic does not block the next run', async () => {
  const repository = join(root, 'disk', PATH)
  rmSync(join(root, 'disk', 'other'))
  const env = { ...process.env, RESTIC_PASSWORD: recoveryKey }
  const child = spawn('restic', ['--no-cache', '-r', repository, 'backup', '--stdin'], { env })
  const locks = () => readdirSync(join(repository, 'locks')).filter(name => /^[0-9a-f]{64}$/.test(name))
  await until('a lock', 120_000, () => locks()[0] ?? null)
  child.kill('SIGKILL')
  await once(child, 'exit')
  await using(ash.targets.openForWriting('disk', PATH), ['forget', '--group-by=host', '--keep-last=1'])
  assert.equal(locks(), [])
})

test("the tunnel's port forwards nothing without its password", async () => {
  let openedCount = 0
  const open = (): Promise<never> => Promise.reject(new Error(`stream ${++openedCount} has no peer`))
  const tunnel = await openTunnel({ transport: { open }, node: birch.facts, target: 'nodes', path: PATH })
  const { host, pathname, username, password } = new URL(tunnel.env.RESTIC_REPOSITORY!.replace('rest:', ''))
  /** The tunnel closes the connection in both cases, so only the count tells them apart. */
  const countAfter = async (guess: string): Promise<number> => {
    const headers = { authorization: `Basic ${btoa(`${username}:${guess}`)}` }
    await fetch(`http://${host}${pathname}config`, { headers }).catch(() => undefined)
    return openedCount
  }
  const counts = [await countAfter('guess'), await countAfter(password)]
  tunnel.close?.()
  assert.equal(counts, [0, 1])
})

test('the target of another cluster is rejected', async () => {
  const url = directory('foreign')
  // A copy without the cluster's key costs seconds less than `restic init`.
  const { keyId } = listRepositories(cluster.state).find(({ target }) => target === 'disk')!
  const filter = (path: string): boolean => !path.includes(`/keys/${keyId}`)
  cpSync(join(root, 'disk', PATH), join(url, 'cluster'), { recursive: true, filter })
  await rejects(
    ash.targets.verify('foreign', validateTarget({ url })),
    'E_BACKUP_PASSWORD',
    /does not accept/,
  )
})

test('SFTP works only with the pinned host key and the right user key', async () => {
  const { url, path, sshKey, hostKey, stop } = await startSftpServer(directory('sshd'))
  undo.push(stop)
  const other = createSshKey(join(root, 'other-key'))
  const verify = (request: Partial<TargetRequest>) =>
    ash.targets.verify('nas', validateTarget({ url, sshKey, hostKeys: [hostKey], ...request }))
  await rejects(verify({ hostKeys: [other.public] }), 'E_BACKUP_FAILED', /another SSH host key/)
  await rejects(verify({ sshKey: other.secret }), 'E_BACKUP_FAILED', /rejected the credentials/)
  assert.not.ok(existsSync(path), 'nothing was written')
  await setTarget('nas', { url, sshKey, hostKeys: [hostKey] })
  await backUp('nas', 'over SFTP')
  assert.is(String(await read(birch, 'nas')), 'over SFTP')
  assert.equal(readdirSync(join(ash.dataDirectory, 'restic', 'tmp')), [], 'the SSH key does not stay on disk')
})

test('a cluster that was restored for a drill cannot write to a target', async () => {
  const record = { atMs: 4, target: 'nas', nodes: {}, errors: [], isReadOnly: true as const }
  cluster.commit({ ...putRecord(RESTORE_KIND, 'cluster', record), atMs: 4 })
  await rejects(backUp('nas', 'drill'), 'E_CONFLICT', /does not write backups/)
  const changing = ash.targets.openForChanging({ target: 'nas' }, PATH)
  await rejects(changing, 'E_CONFLICT', /does not write backups/)
})

test.run()
