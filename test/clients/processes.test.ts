/** The docker CLI against a cluster without any container engine. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { until } from '../harness/run-command.ts'
import { DockerClient } from './docker-client.ts'

const SEEN_WITHIN_MS = 15_000
const LOOP = 'trap "echo hup" HUP; echo begun; while :; do sleep 0.1; done'

const client = new DockerClient(needDockerClients()[0]!)
let cluster: LocalCluster
let ash: DemoNode

const docker = (...args: readonly string[]): Promise<string> => client.ok(ash, ...args)
const refused = (...args: readonly string[]): Promise<string> => client.refused(ash, ...args)
const names = (...flags: readonly string[]): Promise<string> =>
  docker('ps', '--format', '{{.Names}}', ...flags)

test.before(async () => {
  cluster = await LocalCluster.start(1)
  ash = cluster.node(0)
  const run = ['run', '--name', 'job', '--', 'sh', '-c', LOOP]
  assert.is((await cluster.tutti(ash, run)).code, 0)
})

test.after(async () => {
  client.close()
  await cluster?.stop()
})

test('ps, exec, top, stats, kill, logs and pause work on host processes', async () => {
  assert.is(await names(), 'job.1')
  assert.is(await docker('exec', 'job', 'echo', 'in'), 'in')
  assert.match(await docker('top', 'job'), 'echo begun')
  assert.match(await docker('stats', '--no-stream', 'job'), 'job.1')
  await docker('kill', '--signal', 'HUP', 'job')
  await until('the signal in the output', SEEN_WITHIN_MS, async () =>
    (await docker('logs', 'job')) === 'begun\nhup' ? true : null,
  )
  await docker('pause', 'job')
  assert.match(await docker('ps'), '(Paused)')
  assert.match(await refused('pause', 'job'), 'already paused')
  await docker('unpause', 'job')
})

test('stop, start, restart, kill and rm on the only pod of a service apply to the service', async () => {
  await docker('stop', '--time', '1', 'job')
  assert.is(await names(), '')
  await docker('start', 'job')
  assert.is(await names(), 'job.1')
  await docker('restart', '--time', '1', 'job')
  assert.is(await names(), 'job.1')
  await docker('kill', 'job')
  assert.is(await names(), '', 'the restart policy does not restart a killed pod')
  await docker('rm', 'job')
  assert.is(await names('--all'), '')
})

test('commands that require a container engine fail with that reason', async () => {
  assert.is((await cluster.tutti(ash, ['run', '--name', 'job', '--', 'sleep', '1000'])).code, 0)
  for (const args of [
    ['run', 'busybox', 'true'],
    ['pull', 'busybox'],
    ['diff', 'job'],
    ['commit', 'job', 'image'],
    ['exec', '--privileged', 'job', 'true'],
  ])
    assert.match(await refused(...args), /engine/, args.join(' '))
  assert.match(await client.stopBySignal(ash, 'job', 'INT'), 'its restart policy would start it again')
  await docker('rm', '--force', 'job')
})

test.run()
