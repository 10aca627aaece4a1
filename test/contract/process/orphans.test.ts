import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { killOrphans } from '../../../cli/demo/orphans.ts'

const story = suite<{ directory: string; children: ChildProcess[] }>('orphan cleanup of the demo')

story.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-strays-'))
  context.children = []
})
story.after.each(({ directory, children }) => {
  for (const child of children) child.kill('SIGKILL')
  rmSync(directory, { recursive: true, force: true })
})

story('pod processes are killed, but not a user’s shell in the directory of a pod', async context => {
  const folder = join(context.directory, 'ash', 'pods', 'pod1', 'main', 'work')
  mkdirSync(folder, { recursive: true })
  const PATH = process.env.PATH ?? ''
  const environments = [
    { PATH, TUTTI_RUN: 'pod1/main/1' },
    { PATH, TUTTI_POD_ID: 'pod1' },
    { PATH: '' },
    { PATH, TERM: 'xterm' },
  ]
  context.children = environments.map(({ PATH: path, ...more }) =>
    spawn('/bin/sleep', ['1000'], { cwd: folder, env: path === '' ? {} : { PATH: path, ...more } }),
  )
  const ended = context.children.slice(0, 3).map(child => new Promise(done => child.once('exit', done)))
  await killOrphans(context.directory)
  await Promise.all(ended)
  assert.equal(
    context.children.map(({ signalCode }) => signalCode),
    ['SIGKILL', 'SIGKILL', 'SIGKILL', null],
  )
})

story.run()
