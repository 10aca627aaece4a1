/** The build context of an image. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { extract } from 'tar-stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hashContext, packTar, scanContext } from '../../../../cli/images/context.ts'

let folder: string

const write = (files: Readonly<Record<string, string>>): void => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
}
const pathsOf = (dockerfile = 'Dockerfile'): readonly string[] =>
  scanContext(folder, dockerfile)
    .entries.filter(({ type }) => type !== 'directory')
    .map(({ path }) => path)

test.before.each(() => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-context-'))
  write({
    Dockerfile: 'FROM scratch\n',
    'app/main.js': 'one',
    'app/main.test.js': 'two',
    'node_modules/a/b.js': '',
  })
})
test.after.each(() => rmSync(folder, { recursive: true }))

test('.dockerignore excludes files, except for negated patterns and the Dockerfile', () => {
  write({
    '.dockerignore':
      '\ufeff# none of these\r\nnode_modules\r\n**/*.test.js\r\nDockerfile\r\n/docs/*\r\n!docs/README.md',
  })
  write({ 'docs/README.md': '', 'docs/other.md': '' })
  assert.equal(pathsOf(), ['.dockerignore', 'Dockerfile', 'app/main.js', 'docs/README.md'])
})

test('a Dockerfile may have its own .dockerignore', () => {
  write({ 'web.Dockerfile': '', 'web.Dockerfile.dockerignore': 'app', '.dockerignore': 'node_modules' })
  assert.ok(!pathsOf('web.Dockerfile').includes('app/main.js'))
  assert.ok(pathsOf('web.Dockerfile').includes('node_modules/a/b.js'))
})

test('the context digest depends on names and contents, not on modification times', async () => {
  const digest = () => hashContext(scanContext(folder, 'Dockerfile'))
  const first = await digest()
  utimesSync(join(folder, 'app/main.js'), 1, 1)
  assert.is(await digest(), first)
  write({ 'app/main.js': 'six' })
  const second = await digest()
  assert.is.not(second, first)
  symlinkSync('main.js', join(folder, 'app/link.js'))
  assert.is.not(await digest(), second)
})

test('the tar contains all files, owned by root', async () => {
  symlinkSync('main.js', join(folder, 'app/link.js'))
  const found = new Map<string, string>()
  const reader = extract()
  packTar(scanContext(folder, 'Dockerfile'), new Map([['more', 'text']])).pipe(reader)
  for await (const entry of reader) {
    const { name, uid, linkname } = entry.header
    assert.is(uid, 0)
    const pieces: Buffer[] = []
    for await (const piece of entry) pieces.push(piece as Buffer)
    found.set(name, linkname ?? Buffer.concat(pieces).toString())
  }
  assert.is(found.get('app/main.js'), 'one')
  assert.is(found.get('app/link.js'), 'main.js')
  assert.is(found.get('node_modules/a/b.js'), '')
  assert.is(found.get('more'), 'text')
})

test.run()
