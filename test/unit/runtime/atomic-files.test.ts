/** Files that change while a container has their directory mounted. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { swapFiles } from '../../../node/runtime/host/atomic-files.ts'

type Texts = Readonly<Record<string, string>>

const test = suite('atomic files')
let folder = ''
test.before.each(() => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-atomic-'))
})
test.after.each(() => rmSync(folder, { recursive: true }))

const write = (into: string, texts: Texts): void => {
  for (const [name, text] of Object.entries(texts)) {
    mkdirSync(dirname(join(into, name)), { recursive: true })
    writeFileSync(join(into, name), text)
  }
}

const swap = (texts: Texts, afterWrite = (): void => undefined): Promise<void> => {
  const files = Object.entries(texts).map(([name, text]) => ({ name, bytes: Buffer.from(text), mode: 0o644 }))
  return swapFiles(folder, files, async version => {
    write(version, texts)
    afterWrite()
  })
}

const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
const version = (): string => readlinkSync(join(folder, '..data'))
const names = (): readonly string[] =>
  readdirSync(folder)
    .filter(name => name !== version())
    .sort()

test('files change atomically, keys are added and removed, and the old version is deleted', async () => {
  await swap({ a: '1', b: '1', 'sub/c': '1' })
  await swap({ a: '2', 'sub/d': '2', e: '2' }, () =>
    assert.is(read('a'), '1', 'nothing shows before the swap'),
  )
  assert.equal(names(), ['..data', 'a', 'e', 'sub'])
  assert.equal([read('a'), read('sub/d'), readdirSync(join(folder, 'sub'))], ['2', '2', ['d']])
  assert.is(readlinkSync(join(folder, 'a')), '..data/a')
  await swap({})
  assert.equal(names(), ['..data'])
})

test('equal files are not swapped, so watchers see nothing', async () => {
  await swap({ a: '1' })
  const before = version()
  await swap({ a: '1' })
  assert.is(version(), before)
})

test('the plain files of an earlier version are converted by their first change', async () => {
  write(folder, { a: '1', gone: '1', 'sub/c': '1' })
  await swap({ a: '1', gone: '1', 'sub/c': '1' })
  assert.equal(readdirSync(folder).sort(), ['a', 'gone', 'sub'])
  await swap({ a: '2', 'sub/c': '2' })
  assert.equal([names(), read('a'), read('sub/c')], [['..data', 'a', 'sub'], '2', '2'])
})

test('a failed write keeps the old files, and the next write cleans up after it', async () => {
  await swap({ a: '1' })
  await swap({ a: '2' }, () => assert.unreachable('the disk is full')).catch(() => undefined)
  assert.is(read('a'), '1')
  await swap({ a: '3' })
  assert.equal([names(), read('a')], [['..data', 'a'], '3'])
})

test.run()
