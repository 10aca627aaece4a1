import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { DemoNode } from '../../../cli/demo/demo-node.ts'
import { killOrphans } from '../../../cli/demo/orphans.ts'
import { until } from '../../harness/run-command.ts'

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

/** Listens in its data directory. The kernel frees its memory before it closes the socket, which takes a while. */
const SERVER = `
globalThis.ballast = Buffer.alloc(128 * 1024 * 1024, 1)
require('node:net').createServer().listen(process.argv[process.argv.indexOf('--data') + 1] + '/socket')`

const KILLS: Readonly<Record<string, (node: DemoNode) => unknown>> = {
  kill: node => node.kill(),
  killOrphans: node => killOrphans(node.directory),
}

for (const [name, kill] of Object.entries(KILLS))
  story(`the socket of a daemon is closed when ${name} returns`, async ({ directory }) => {
    const launcher = join(directory, 'server.cjs')
    writeFileSync(launcher, SERVER)
    const node = new DemoNode('ash', '127.0.0.1', directory)
    mkdirSync(node.directory)
    const tryToConnect = (): Promise<string> => {
      const socket = connect(join(node.directory, 'socket'))
      return once(socket, 'connect')
        .then(
          () => 'connected',
          thrown => thrown.code,
        )
        .finally(() => socket.destroy())
    }
    node.start({ runtime: 'process', join: null, token: null, launcher })
    try {
      await until('the server to listen', 60_000, async () => (await tryToConnect()) === 'connected' || null)
      await kill(node)
      assert.is(await tryToConnect(), 'ECONNREFUSED')
    } finally {
      node.kill()
    }
  })

story.run()
