/** Toil, a published framework, runs a workflow on three nodes. It sends no token. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { TOIL } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'
import { run } from '../../harness/run-command.ts'

const MASTER = '127.0.0.1:5050'
let cluster: LocalCluster
let proxy: ChildProcess
let folder = ''

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-toil-'))
  const programs = dirname(need(TOIL))
  // The nodes inherit this PATH, and find Toil's executor through it.
  process.env.PATH = [programs, process.env.PATH].join(delimiter)
  cluster = await LocalCluster.start(3)
  // Draining makes the executors run on other nodes than the one that their scheduler is connected to.
  const drained = await cluster.tutti(cluster.node(0), ['drain', cluster.node(0).name, '-d'])
  assert.is(drained.code, 0, drained.stderr)
  const env = { ...process.env, TUTTI_CONNECT: cluster.node(0).connection }
  proxy = spawn(process.execPath, [LAUNCHER, 'proxy', '--listen', MASTER], { env })
  await once(proxy.stdout!, 'data')
})
test.after(async () => {
  proxy?.kill()
  await cluster?.stop()
  rmSync(folder, { recursive: true, force: true })
})

test('a Toil workflow completes with the right result', async () => {
  const script = join(import.meta.dirname, 'squares.py')
  const options = ['--batchSystem', 'mesos', '--mesosEndpoint', MASTER, '--disableProgress']
  const done = await run(need(TOIL), [script, `file:${join(folder, 'jobs')}`, ...options], {
    timeoutMs: 120_000,
  })
  assert.is(done.code, 0, done.stdout + done.stderr)
  assert.match(done.stdout, 'the sum is 30')
})

test.run()
