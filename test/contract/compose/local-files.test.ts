/** Bind mounts of a Compose project's own files are uploaded to a remote cluster. */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { startShop, webWith } from './deploys.ts'

test.after.each(closeAll)

test('files and folders are uploaded with their bytes, modes and subfolders, and pin no service to a node', async () => {
  const shop = await startShop()
  shop.write({
    'site.conf': 'a',
    'www/ä b/logo': Buffer.from([0, 255]),
    'www/empty': '',
    '../common.conf': 'c',
  })
  shop.write({ 'www/run.sh': 'b' }, 0o755)
  mkdirSync(join(shop.directory, 'www/hollow'))
  symlinkSync('run.sh', join(shop.directory, 'www/link'))
  symlinkSync('../site.conf', join(shop.directory, 'www/outside'))
  symlinkSync('.', join(shop.directory, 'www/cycle'))
  const output = await shop.apply(
    webWith('./site.conf:/etc/site.conf', './www:/www:ro', '../common.conf:/www/c', '/www/cache'),
  )
  assert.equal(shop.mountsOf('web'), {
    '/etc/site.conf': '644 a',
    '/www/ä b/logo': '644 \0\xff',
    '/www/empty': '644 ',
    '/www/run.sh': '755 b',
    '/www/link': '755 b',
    '/www/hollow/.keep': '644 ',
    '/www/c': '644 c',
    '/www/cache/.keep': '644 ',
    '/www/cache': 'volume web.www-cache',
  })
  assert.match(output, 'writes to /etc/site.conf fail')
  assert.match(output, './www is sent without cycle, outside')
  assert.equal(shop.specOf('web').place.constraints, [])
})

test('configs carry the label of their project, by which `tutti down` finds them', async () => {
  const shop = await startShop()
  await shop.apply('web: { image: nginx, configs: [motd] }\n---\nconfigs: { motd: { content: hello } }')
  const [{ labels } = {}] = await shop.client.configs()
  assert.equal(labels, { 'com.docker.compose.project': 'shop' })
})

test('a changed file replaces the pods, a rollback restores it, and unused copies are removed', async () => {
  const shop = await startShop()
  const file = webWith('./site.conf:/etc/site.conf:ro')
  shop.write({ 'site.conf': 'one' })
  await shop.apply(file)
  const first = shop.podIdsOf('web')
  await shop.apply(file, 'ash')
  assert.equal(shop.podIdsOf('web'), first)
  shop.write({ 'site.conf': 'two' })
  await shop.apply(file)
  await shop.apply(file)
  assert.not.equal(shop.podIdsOf('web'), first)
  await shop.client.rollback('shop/web', 1)
  assert.equal(shop.mountsOf('web'), { '/etc/site.conf': '644 one' })
  await shop.client.remove('shop/web')
  await shop.apply(file)
  assert.is((await shop.client.configs()).length, 1)
})

test('files with credentials become secrets, and a private key is never stored as a config', async () => {
  const shop = await startShop()
  shop.write({ 'conf/app.ini': 'password = x', 'conf/plain': 'a', 'tls.pem': '-----BEGIN PRIVATE KEY-----' })
  assert.match(
    await shop.refusalOf(webWith('./tls.pem:/tls.pem'), []),
    /tls.pem must be stored as a secret.*--allow secrets/,
  )
  assert.match(await shop.apply(webWith('./conf:/conf:ro'), []), './conf/app.ini may hold credentials')
  const file = webWith('./conf:/conf:ro', './tls.pem:/tls.pem')
  await shop.apply(file, ['secrets'])
  assert.equal(shop.mountsOf('web'), {
    '/conf/app.ini': 'secret 644',
    '/conf/plain': '644 a',
    '/tls.pem': 'secret 644',
  })
  const before = shop.podIdsOf('web')
  await shop.apply(file)
  assert.equal(shop.podIdsOf('web'), before)
  shop.write({ 'conf/app.ini': 'password = y' })
  await shop.apply(file)
  assert.not.equal(shop.podIdsOf('web'), before)
})

test('a writable folder becomes a volume for data, a copy for configuration, and otherwise both', async () => {
  const shop = await startShop()
  shop.write({
    'uploads/local': 'a',
    'store/app.db': 'a',
    'conf.d/a': 'a',
    'notes/a': 'a',
    'kept/.gitkeep': '',
  })
  const volumes = [
    'uploads:/uploads',
    'store:/store',
    'conf.d:/etc/nginx/conf.d',
    'notes:/notes',
    'kept:/kept',
    'new:/new',
  ]
  const reader = 'backup: { image: a, volumes: ["./new:/new:ro", "./new/part:/part:ro"] }'
  const file = `${webWith(...volumes.map(volume => `./${volume}`))}\n${reader}`
  assert.match(
    await shop.apply(file),
    "./uploads is kept in a volume of the cluster. This machine's files are not copied",
  )
  const expected = {
    '/uploads': 'volume uploads',
    '/store': 'volume store',
    '/etc/nginx/conf.d/a': '644 a',
    '/notes': 'volume notes',
    '/notes/a': '644 a',
    '/kept': 'volume kept',
    '/new': 'volume new',
  }
  assert.equal(shop.mountsOf('web'), expected)
  assert.equal(shop.mountsOf('backup'), { '/new': 'volume new', '/part': 'volume new/part' })
  shop.write({ 'new/local': 'a' })
  await shop.apply(file, 'birch')
  assert.equal(
    shop.mountsOf('web'),
    expected,
    'the mounts depend neither on local files nor on where the command runs',
  )
})

test('files that cannot be uploaded fail before any write, and a large folder is split into configs', async () => {
  const shop = await startShop()
  const part = (byte: number) => Buffer.alloc(400 * 1024, byte)
  shop.write({ big: Buffer.alloc(701 * 1024), 'www/a': part(1), 'www/b': part(2) })
  const refusal = await shop.refusalOf(
    webWith('./big:/big:ro', './nginx.conf:/etc/nginx.conf', './www:/www:ro'),
  )
  assert.match(refusal, /\.\/big.*larger than 700 KiB\n.*\.\/nginx.conf.*no such file/)
  assert.equal(await shop.client.configs(), [])
  await shop.apply(webWith('./www:/www:ro'))
  assert.is((await shop.client.configs()).length, 2)
})

test('on a node, writable paths stay bind mounts, also when the next deploy comes from a laptop', async () => {
  const shop = await startShop()
  shop.write({ 'a.conf': 'a', 'data/b': 'b' })
  const file = webWith('./a.conf:/a.conf:ro', './data:/data', './data/b:/b:ro')
  await shop.apply(file, 'birch')
  assert.equal(shop.mountsOf('web'), { '/a.conf': '644 a', '/data': 'host ./data', '/b': 'host ./data/b' })
  const before = shop.podIdsOf('web')
  shop.write({ 'clone/a.conf': 'a' })
  for (const origin of ['laptop', 'ash'] as const) await shop.apply(file, origin, 'clone')
  assert.equal([shop.podIdsOf('web'), shop.nodesOf('web')], [before, ['birch']])
})

test.run()
