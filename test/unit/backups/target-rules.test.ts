/** The pure rules of backup targets: their settings, the choice of a node, and restic's errors and cache. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createResticCache } from '../../../node/backups/restic/cache.ts'
import { classify, isPermanent } from '../../../node/backups/restic/errors.ts'
import { checkPath } from '../../../node/backups/targets/locations.ts'
import { chooseHolder } from '../../../node/backups/targets/placement.ts'
import { parseTargetUrl, validateTarget } from '../../../node/backups/targets/settings.ts'
import { warningsOf } from '../../../node/backups/warnings.ts'
import { emptyState, type Node, type NodeId, type State } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const stateWith = (nodes: Readonly<Record<string, Partial<Node>>>): State => {
  const rows = Object.entries(nodes).map(([id, node]) => [
    id,
    { id, state: 'alive', schedulable: true, labels: {}, ...node },
  ])
  return { ...emptyState(), nodes: new Map(rows as [NodeId, Node][]) }
}

const choose = (nodes: Parameters<typeof stateWith>[0], holders: string[] = [], full: string[] = []) =>
  chooseHolder(stateWith(nodes), {
    source: 'ash' as NodeId,
    path: 'cluster',
    holders: holders as NodeId[],
    full: full as NodeId[],
  })

test('the built-in target prefers another zone, then the node that has the repository, and avoids full nodes', () => {
  const zone = (name: string) => ({ labels: { zone: name } })
  assert.is(choose({ ash: zone('a'), birch: zone('a'), cedar: zone('b') }, ['birch']), 'cedar')
  for (const holder of ['birch', 'cedar'])
    assert.is(choose({ ash: {}, birch: {}, cedar: {} }, [holder]), holder)
  assert.is(choose({ ash: {}, birch: {}, cedar: {} }, ['birch'], ['birch']), 'cedar')
})

test('a dead holder is replaced by another node, but never by the node that has the data', () => {
  assert.is(choose({ ash: {}, birch: { state: 'dead' }, cedar: {} }, ['birch']), 'cedar')
  assert.is(choose({ ash: {}, birch: { state: 'dead' } }, ['birch']), null)
})

test('a cluster of one node holds its own backups, and warns of that and of the missing recovery key', () => {
  const nodes = { ash: {}, birch: { state: 'left' as const } }
  assert.is(choose(nodes), 'ash')
  assert.match(warningsOf(stateWith(nodes), 'nodes').join('\n'), /has one node.*\n.*no recovery key/)
  assert.is(warningsOf(stateWith(nodes), 'default').length, 1)
})

test('a URL with a password, an option or an unknown scheme is rejected without being repeated', () => {
  const urls = [
    's3:https://key:hunter2@host/bucket',
    'sftp://u:hunter2@host//x',
    'sftp:u@-oProxyCommand=x:/x',
  ]
  for (const url of [...urls, 'sftp:u@host:/x\nPort 1', 'rclone:x', 'backups', '/', '/mnt/../etc', 's3:host'])
    assert.throws(
      () => parseTargetUrl(url),
      (thrown: Error) => /not the URL/.test(thrown.message) && !JSON.stringify(thrown).includes('hunter2'),
      url,
    )
  assert.equal(parseTargetUrl('sftp://me@[::1]:23//srv'), {
    type: 'sftp',
    user: 'me',
    host: '::1',
    port: 23,
    path: '/srv',
  })
})

test('a missing setting and a setting without effect are both errors', () => {
  assert.throws(() => validateTarget({ url: 's3:host/bucket' }), /requires an access key id/)
  assert.throws(
    () => validateTarget({ url: 'sftp:me@host:/x', sshKey: 'k' }),
    /requires the server's host key/,
  )
  assert.throws(() => validateTarget({ url: '/mnt', region: 'eu' }), /only s3: targets/)
  const hostKeys = ['# host:22 SSH-2.0', 'host ssh-ed25519 AAAAC3Nz', '']
  assert.equal(validateTarget({ url: 'sftp:me@host:/x/', sshKey: 'k', hostKeys }).hostKeys, [
    'ssh-ed25519 AAAAC3Nz',
  ])
})

test('the path of a repository can neither leave its target nor lie inside another repository', () => {
  for (const path of ['../x', 'volumes/default/..', 'volumes/shop', 'volumes/shop/db/data', 'cluster/keys'])
    assert.throws(() => checkPath(path), /is not the path/, path)
})

test('only a missing configuration means that there is no repository, so an outage never leads to restic init', () => {
  const codeOf = (cause: string): string =>
    classify(
      'it',
      [
        `Fatal: unable to open config file: Stat: ${cause}`,
        'Is there a repository at the following location?',
      ],
      1,
    ).code
  assert.is(codeOf('The specified key does not exist.'), 'E_NOT_FOUND')
  assert.is(codeOf('dial tcp: lookup s3.example.com: no such host'), 'E_BACKUP_FAILED')
  assert.is(codeOf('The Access Key Id you provided does not exist in our records.'), 'E_BACKUP_FAILED')
  assert.ok(isPermanent('Save(<data/1a>) returned error, retrying after 1s: no space left on device'))
})

test('the cache evicts the least recently used repositories beyond its limit, but none that is in use', async () => {
  const root = mkdtempSync(join(tmpdir(), 'tutti-cache-'))
  let nowMs = 0
  const cache = createResticCache(root, { ...virtualClock(), wallMs: () => nowMs }, 150)
  const use = async (name: string) => {
    nowMs += 10_000
    mkdirSync(join(root, name))
    writeFileSync(join(root, name, 'index'), Buffer.alloc(100))
    return cache.acquire(name)
  }
  try {
    await use('busy')
    await (await use('old')).release()
    await (await use('new')).release()
    assert.equal(
      ['busy', 'old', 'new'].filter(name => existsSync(join(root, name))),
      ['busy', 'new'],
    )
  } finally {
    rmSync(root, { recursive: true })
  }
})

test.run()
