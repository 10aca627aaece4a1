/** Copies into the folder of a process and out of it: nothing outside the folder is read or written. */
import {
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Header } from 'tar-stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { archiveScript, extractScript } from '../../../../node/runtime/process/sessions/files.ts'
import type { Frame } from '../../../../node/runtime/session.ts'
import { packed, unpacked } from '../../../harness/tar.ts'

type Context = { directory: string; root: string; outside: string }

const story = suite<Context>('files of a process')

story.before.each(context => {
  context.directory = realpathSync(mkdtempSync(join(tmpdir(), 'tutti-files-')))
  context.root = join(context.directory, 'root')
  context.outside = join(context.directory, 'outside')
  for (const folder of [context.root, context.outside]) mkdirSync(folder)
  writeFileSync(join(context.outside, 'secret'), 'secret')
})
story.after.each(({ directory }) => rmSync(directory, { recursive: true }))

const { signal } = new AbortController()

/** Returns `copied`, or the error code. */
const extract = async (root: string, path: string, archive: Uint8Array): Promise<string> => {
  async function* input(): AsyncGenerator<Frame> {
    yield { type: 'data', stream: 'stdin', bytes: archive }
    yield { type: 'end', stream: 'stdin' }
  }
  try {
    const play = await extractScript(root, path)
    for await (const _ of play(input(), signal));
    return 'copied'
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown.code
    throw thrown
  }
}

const archive = async (root: string, path: string) => {
  const play = await archiveScript(root, path)
  const chunks: Uint8Array[] = []
  for await (const frame of play((async function* () {})(), signal))
    if (frame.type === 'data') chunks.push(frame.bytes)
  return unpacked(Buffer.concat(chunks))
}

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'copied',
    (thrown: Failure) => thrown.code,
  )

type Entry = Partial<Header> & { name: string; text?: string }
const file = (name: string): Entry => ({ name, text: 'evil' })
const link = (name: string, linkname: string): Entry => ({ name, type: 'symlink', linkname })

story('no archive writes outside the folder, by its names or by its links', async ({ root, outside }) => {
  const corpus: Readonly<Record<string, readonly Entry[]>> = {
    'a name with dots': [file('../outside/new')],
    'a name with dots inside': [file('a/../../outside/new')],
    'an absolute name': [file(join(outside, 'new'))],
    'a file through a link': [link('way', outside), file('way/new')],
    'a file through a relative link': [link('way', '../outside'), file('way/new')],
    'a file through two links': [link('up', '.'), link('up/way', '../outside'), file('way/new')],
    'a file in the place of a link': [link('secret', join(outside, 'secret')), file('secret')],
    'a hard link': [{ name: 'hard', type: 'link', linkname: '../outside/secret' }, file('hard')],
    'an absolute hard link': [
      { name: 'hard', type: 'link', linkname: join(outside, 'secret') },
      file('hard'),
    ],
    'a folder in the place of a link': [
      link('way', outside),
      { name: 'way', type: 'directory', mode: 0o777 },
    ],
    'a device': [{ name: 'disk', type: 'block-device', devmajor: 8, devminor: 0 }],
  }
  const modeBefore = lstatSync(outside).mode
  for (const [what, entries] of Object.entries(corpus)) {
    await extract(root, '/', await packed(entries))
    assert.equal(readdirSync(outside), ['secret'], what)
    assert.is(readFileSync(join(outside, 'secret'), 'utf8'), 'secret', what)
    assert.is(lstatSync(outside).mode, modeBefore, what)
    rmSync(root, { recursive: true })
    mkdirSync(root)
  }
})

story(
  'symlinks that the process created cannot redirect a copy out of its folder',
  async ({ root, outside }) => {
    symlinkSync(outside, join(root, 'way'))
    symlinkSync(join(outside, 'secret'), join(root, 'file'))
    assert.is(await extract(root, 'way', await packed([file('new')])), 'E_FORBIDDEN')
    assert.is(await extract(root, '/', await packed([file('way/new')])), 'E_INVALID')
    assert.is(await extract(root, '/', await packed([file('file')])), 'copied', 'the link itself is replaced')
    assert.equal(readdirSync(outside), ['secret'])
    assert.is(readFileSync(join(outside, 'secret'), 'utf8'), 'secret')
    for (const path of ['way/', 'way/.', 'way/secret'])
      assert.is(await codeOf(archive(root, path)), 'E_FORBIDDEN')
    assert.equal(await archive(root, 'way'), { way: { type: 'symlink', text: '', link: outside } })
  },
)

story("every path resolves with the process's folder as its root", async ({ root, outside }) => {
  writeFileSync(join(root, 'own'), 'mine')
  const own = { own: { type: 'file', text: 'mine', link: null } }
  for (const path of ['own', '/own', './own', '../own', '/../../own', join(root, 'own')])
    assert.equal(await archive(root, path), own, path)
  assert.is(await codeOf(archive(root, join(outside, 'secret'))), 'E_NOT_FOUND')
  assert.is(await codeOf(archive(root, 'own/')), 'E_INVALID')
  assert.is(await extract(root, 'own', await packed([file('new')])), 'E_INVALID')
})

story("archive entries are named as in Docker's archives", async ({ root }) => {
  mkdirSync(join(root, 'a/b'), { recursive: true })
  writeFileSync(join(root, 'a/b/file'), '')
  linkSync(join(root, 'a/b/file'), join(root, 'a/b/twin'))
  const names = async (path: string) => Object.keys(await archive(root, path)).sort()
  assert.equal(await names('a/b'), ['b', 'b/file', 'b/twin'])
  assert.equal(await names('a/b/'), ['b', 'b/file', 'b/twin'])
  assert.equal(await names('a/b/.'), ['.', 'file', 'twin'])
  assert.equal(await names('/'), ['.', 'a', 'a/b', 'a/b/file', 'a/b/twin'])
})

story('a truncated or invalid archive is rejected', async ({ root }) => {
  const whole = await packed([{ name: 'large', text: 'x'.repeat(10_000) }])
  assert.is(await extract(root, '/', whole.subarray(0, 5_000)), 'E_INVALID')
  assert.is(await extract(root, '/', Buffer.from('no tar at all'.repeat(100))), 'E_INVALID')
})

story.run()
