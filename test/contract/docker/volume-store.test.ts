/** Engine volumes meet the same contract as directory volumes. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import { createRetainedLogs } from '../../../node/runtime/logs/retained-logs.ts'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { COMMANDS, failureFrom, makeRun, prepared } from '../runtime-suite.ts'
import { checkCaptureAndActivation } from '../volume-files/runtime-story.ts'
import { addVolumeTests, tarOf } from '../volume-suite.ts'

const story = suite<{ engine: DockerEngine; runtime: Runtime; directory: string }>('engine volumes')
story.before(async context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-volumes-'))
  context.engine = await startDockerEngine()
  const { socket } = context.engine
  const clock = systemClock()
  const kept = createRetainedLogs({ directory: context.directory, clock, log: silentLog })
  const owner = { cluster: 'volumes', node: 'ash' }
  context.runtime = await createDockerRuntime({ owner, socket, clock, kept })
})
story.after(async ({ engine, runtime, directory }) => {
  await runtime?.close()
  engine?.close()
  rmSync(directory, { recursive: true, force: true })
})

story('a volume of a stopped, retained container cannot be overwritten or removed', async ({ runtime }) => {
  const store = runtime.volumes
  if (store === undefined) throw new Error('an engine has volumes')
  await store.write('data', tarOf([{ name: 'file', text: 'of before' }]))
  const made = makeRun({ cluster: 'volumes', node: 'ash' }, TEST_IMAGE, COMMANDS.sleep)
  const run: ContainerRun = {
    ...made,
    pod: { ...made.pod, sandbox: { hostname: 'db' }, keepsContainers: true },
    mounts: [{ path: '/data', source: { type: 'volume', name: 'data' } }],
  }
  await runtime.start(await prepared(runtime, run))
  await runtime.stop(run.key, 100)
  await runtime.closePod(run.key)
  const write = store.write('data', tarOf([{ name: 'file', text: 'new' }]))
  assert.is((await failureFrom(write)).code, 'E_CONFLICT', 'the files are not replaced')
  assert.is((await failureFrom(store.remove('data'))).code, 'E_CONFLICT', 'the volume is not removed')
  assert.equal(
    (await runtime.list()).map(({ key }) => key.pod),
    [run.key.pod],
    'the container still exists',
  )
  const tar = Buffer.concat(await Array.fromAsync(store.read('data')))
  assert.ok(tar.includes('of before'), 'the volume still has its files')
  await runtime.remove(run.key)
  await runtime.closePod(run.key)
  await store.remove('data')
  assert.equal(await store.list(), [])
})
story(
  'a capture pauses the container unnoticed, and the next container sees activated files',
  ({ runtime }) =>
    checkCaptureAndActivation(
      runtime,
      makeRun({ cluster: 'volumes', node: 'ash' }, TEST_IMAGE, COMMANDS.sleep),
      '/data',
    ),
)
addVolumeTests(story, ({ runtime }) => runtime.volumes)
story.run()
