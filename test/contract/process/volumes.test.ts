import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { VolumeStore } from '../../../node/runtime/pod-sandbox.ts'
import { createVolumeStore } from '../../../node/runtime/process/volumes.ts'
import { needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { addVolumeTests, tarOf } from '../volume-suite.ts'

// Some of these tests run commands as other users, or chown files to them.
needRoot()

const story = suite<{ directory: string; volumes: VolumeStore }>('volumes as directories')
story.before(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-volumes-'))
  context.volumes = createVolumeStore(context.directory)
})
story.after(({ directory }) => rmSync(directory, { recursive: true, force: true }))
addVolumeTests(story, ({ volumes }) => volumes)

story('copying a volume preserves the owner and mode of its root', async ({ volumes, directory }) => {
  await volumes.write('data', tarOf([{ name: '.', type: 'directory', mode: 0o700, uid: 999, gid: 998 }]))
  await volumes.write('copy', volumes.read('data'))
  const { mode, uid, gid } = statSync(join(directory, 'volumes', 'copy'))
  assert.equal([mode & 0o777, uid, gid], [0o700, 999, 998])
  for (const name of ['data', 'copy']) await volumes.remove(name)
})

story('a crash while a volume is being replaced restores the old files', async ({ volumes, directory }) => {
  await volumes.write('data', tarOf([{ name: 'file', text: 'old' }]))
  const top = join(directory, 'volumes')
  renameSync(join(top, 'data'), join(top, '.old-data'))
  mkdirSync(join(top, '.new-data'))
  writeFileSync(join(top, '.new-data', 'file'), 'new')
  assert.equal(
    (await volumes.list()).map(({ name }) => name),
    ['data'],
  )
  assert.ok(existsSync(join(top, 'data', 'file')), 'the file exists')
  await volumes.remove('data')
  assert.equal(existsSync(join(top, '.new-data')), false)
})

story.run()
