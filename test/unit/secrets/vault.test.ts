/** Vaults that share one log: which nodes get the encryption keys of secrets, and what the keys can decrypt. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createVault, type NamedConfig, type RunningVault } from '../../../node/secrets/vault.ts'
import { generateIdentity } from '../../../node/transport/identity.ts'
import { createNodeKeys } from '../../../node/transport/node-keys.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { type FakeLog, fakeLog } from '../../harness/fake-consensus.ts'
import { prng } from '../../harness/prng.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { virtualKeys } from '../../harness/virtual-keys.ts'
import { nodeFacts, SECRET } from '../scheduler/fixtures.ts'

const CLUSTER = { id: 'c1', name: 'demo', publicKey: 'p', privateKey: 'k', createdAtMs: 0 }
const VALUE = Buffer.from('correct horse battery staple')

const idOf = (name: string): NodeId => nodeFacts(name).id

const clusterOf = (first: string, ...others: readonly string[]): FakeLog => {
  const log = fakeLog()
  log.commit({ type: 'cluster/Init', atMs: 1, cluster: CLUSTER, node: nodeFacts(first) })
  const token = { id: 't1', kind: 'join', secretHash: SECRET, role: 'viewer', labels: {}, uses: 9 } as const
  log.commit({ type: 'token/Create', atMs: 1, token: { ...token, expiresAtMs: 1e15 } })
  for (const name of others) join(log, name)
  return log
}

const join = (log: FakeLog, name: string): number =>
  log.commit({ type: 'node/Join', atMs: 2, node: nodeFacts(name), tokenId: 't1', secretHash: SECRET })

const vaultOf = (
  log: FakeLog,
  name: string,
  { clock = virtualClock(), leader = null as string | null } = {},
): RunningVault => {
  const rng = prng(name.length)
  const keys = virtualKeys(idOf(name), () => rng.random())
  const consensus = log.consensus(idOf(name))
  if (leader !== null) consensus.pretend({ leader: idOf(leader) })
  return createVault({ self: idOf(name), consensus, keys, clock, log: silentLog })
}

const secret = (name: string, data: Readonly<Record<string, string>>): NamedConfig => ({
  type: 'config',
  name,
  data,
  secret: true,
})

const rejects = async (promise: Promise<unknown>, code: string): Promise<Failure> => {
  const thrown = await promise.then(
    () => null,
    (failure: Failure) => failure,
  )
  assert.is(thrown?.code, code)
  return thrown as Failure
}

/** Resolves after all promises that do not wait for IO have settled. */
const settled = (): Promise<void> => new Promise(resolve => setImmediate(resolve))

test('a member decrypts a secret that another member encrypted, and the stored value is not plaintext', async () => {
  const log = clusterOf('ash', 'birch')
  const data = await vaultOf(log, 'ash').seal('db', { password: VALUE })
  const opened = await vaultOf(log, 'birch').open(secret('db', data))
  assert.equal(opened.get('password'), VALUE)
  assert.not.match(Buffer.from(data.password as string, 'base64').toString('latin1'), String(VALUE))
})

test('a ciphertext is bound to its secret name and field, and tampering is detected', async () => {
  const vault = vaultOf(clusterOf('ash'), 'ash')
  const { password } = await vault.seal('db', { password: VALUE })
  await rejects(vault.open(secret('other', { password: password as string })), 'E_DISK_DAMAGED')
  await rejects(vault.open(secret('db', { user: password as string })), 'E_DISK_DAMAGED')
  const changed = Buffer.from(password as string, 'base64')
  changed[30] = (changed[30] as number) ^ 1
  const failure = await rejects(
    vault.open(secret('db', { password: changed.toString('base64') })),
    'E_DISK_DAMAGED',
  )
  assert.is(failure.message, 'the value password of the secret db cannot be decrypted')
})

test('configs that are not secrets need no key', async () => {
  const log = clusterOf('ash')
  const data = { 'app.conf': VALUE.toString('base64') }
  const opened = await vaultOf(log, 'ash').open({ type: 'config', name: 'app', data })
  assert.equal(opened.get('app.conf'), VALUE)
  assert.is(log.state.cluster?.secretKey, undefined, 'no key is created for a plain config')
})

test('two nodes that create the first key concurrently agree on one key', async () => {
  const log = clusterOf('ash', 'birch')
  const [ash, birch] = [vaultOf(log, 'ash'), vaultOf(log, 'birch')]
  const [one, other] = await Promise.all([ash.seal('a', { x: VALUE }), birch.seal('b', { x: VALUE })])
  assert.equal((await birch.open(secret('a', one))).get('x'), VALUE)
  assert.equal((await ash.open(secret('b', other))).get('x'), VALUE)
})

test('a node that joins later gets the key from a member, and waits for it', async () => {
  const log = clusterOf('ash')
  const data = await vaultOf(log, 'ash').seal('db', { password: VALUE })
  join(log, 'cedar')
  const opening = vaultOf(log, 'cedar').open(secret('db', data))
  assert.equal((await opening).get('password'), VALUE)
})

test('a member that has the key shares it when the leader lacks it', async () => {
  const log = clusterOf('ash')
  const data = await vaultOf(log, 'ash', { leader: 'birch' }).seal('db', { password: VALUE })
  join(log, 'birch')
  const birch = vaultOf(log, 'birch', { leader: 'birch' })
  assert.equal((await birch.open(secret('db', data))).get('password'), VALUE)
})

test('if no member has the key, the error suggests tutti secret unlock', async () => {
  const log = clusterOf('ash', 'birch')
  const gone = vaultOf(log, 'ash')
  const data = await gone.seal('db', { password: VALUE })
  gone.stop()
  join(log, 'cedar')
  const clock = virtualClock()
  const opening = rejects(vaultOf(log, 'cedar', { clock }).open(secret('db', data)), 'E_CONFLICT')
  await settled()
  clock.advance(10_000)
  assert.match((await opening).hint ?? '', /tutti secret unlock/)
})

test('a removed node loses its copy of the key', async () => {
  const log = clusterOf('ash', 'birch')
  await vaultOf(log, 'ash').seal('db', { password: VALUE })
  assert.ok(log.state.nodes.get(idOf('birch'))?.sealedKeys, 'a member has a copy')
  log.commit({ type: 'node/Leave', atMs: 3, id: idOf('birch') })
  await settled()
  assert.is(log.state.nodes.get(idOf('birch'))?.sealedKeys, undefined)
})

test('the key is rotated after a node has left, and older values stay readable', async () => {
  const log = clusterOf('ash', 'birch')
  const ash = vaultOf(log, 'ash')
  const earlier = await ash.seal('db', { password: VALUE })
  const first = log.state.cluster?.secretKey
  log.commit({ type: 'node/Leave', atMs: 3, id: idOf('birch') })
  const later = await ash.seal('api', { token: VALUE })
  assert.is.not(log.state.cluster?.secretKey, first)
  await ash.seal('api', { token: VALUE })
  join(log, 'cedar')
  const cedar = vaultOf(log, 'cedar')
  assert.equal((await cedar.open(secret('db', earlier))).get('password'), VALUE)
  assert.equal((await cedar.open(secret('api', later))).get('token'), VALUE)
  assert.is(log.state.cluster?.isSecretKeyOld, undefined)
})

test('a recovery key unlocks the secrets if no member has the key, even after a key rotation', async () => {
  const log = clusterOf('ash', 'birch')
  const ash = vaultOf(log, 'ash')
  const by = { who: 'local', from: null }
  const replaced = await ash.createRecoveryKey(by)
  const recoveryKey = await ash.createRecoveryKey(by)
  log.commit({ type: 'node/Leave', atMs: 3, id: idOf('birch') })
  const data = await ash.seal('db', { password: VALUE })
  ash.stop()
  join(log, 'cedar')
  const cedar = vaultOf(log, 'cedar')
  await rejects(cedar.unlock(replaced, by), 'E_AUTH')
  await rejects(cedar.unlock('hunter2', by), 'E_INVALID')
  await cedar.unlock(recoveryKey, by)
  assert.equal((await cedar.open(secret('db', data))).get('password'), VALUE)
})

test("data encrypted to a node id can be decrypted only with that node's identity", async () => {
  const [one, other] = [await generateIdentity(), await generateIdentity()]
  const sealed = await createNodeKeys(other).seal(one.peerId, VALUE)
  assert.equal(await createNodeKeys(one).open(sealed), VALUE)
  assert.is(await createNodeKeys(other).open(sealed), null)
  sealed[40] = (sealed[40] as number) ^ 1
  assert.is(await createNodeKeys(one).open(sealed), null, 'a modified ciphertext is rejected')
  assert.is(await createNodeKeys(one).open(Buffer.from('short')), null)
  const { id, secret: key } = await createNodeKeys(one).createRecoveryKey()
  assert.equal(await createNodeKeys(other).openWith(key, await createNodeKeys(one).seal(id, VALUE)), VALUE)
})

test.run()
