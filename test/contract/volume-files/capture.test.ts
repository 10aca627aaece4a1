/** Captures are complete and consistent, and the pods that they pause always resume. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Clock, systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import { createVolumeStore } from '../../../node/runtime/process/volumes.ts'
import { withDurableWrites } from '../../../node/volumes/connect.ts'
import { withLiveFile } from '../../../node/volumes/files/capture/large-files.ts'
import { preparePause } from '../../../node/volumes/files/capture/pause.ts'
import { ATTR, MKFS_XFS, PYTHON_3, RSYNC } from '../../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { COMMANDS, failureFrom, makeRun } from '../runtime-suite.ts'
import { until } from '../transport/world.ts'
import { checkCaptureAndActivation } from './runtime-story.ts'
import {
  cleanUp,
  describeFiles,
  type FilesNode,
  fillVolume,
  IDLE,
  isStopped,
  MAPPER,
  MIB,
  makeDirectory,
  mountDirectory,
  never,
  onCleanUp,
  openFiles,
  sh,
  startWriter,
  writeMapped,
} from './world.ts'

needRoot()
for (const prerequisite of [RSYNC, ATTR, MKFS_XFS]) need<unknown>(prerequisite)
const PAUSED = { pause: true, signal: never }

test.after.each(cleanUp)

const captureOnce = async (files: FilesNode): Promise<string> => {
  const capture = await files.capture(['data'], PAUSED)
  await capture.release()
  return capture.pathOf('data')
}

const DISKS = {
  'without reflinks': makeDirectory,
  'with reflinks': () => mountDirectory('truncate -s 320M xfs; mkfs.xfs -q xfs; mount -o loop xfs'),
}

for (const [kind, makeDisk] of Object.entries(DISKS))
  test(`an image equals its volume, also after every kind of change, ${kind}`, async () => {
    const files = openFiles({ directory: makeDisk() })
    const live = await files.live('data')
    fillVolume(live)
    const image = await captureOnce(files)
    assert.is(describeFiles(image), describeFiles(live))
    assert.ok(statSync(join(image, 'sparse')).blocks * 512 < MIB, 'holes stay holes')
    const outside = makeDirectory()
    sh(
      live,
      `echo SMALL > sub/small; touch -d @1500000000 sub/small; truncate -s 2M sub/large; rm first; echo own > first; rm sparse link; ln -s ${outside} sparse`,
    )
    assert.is(describeFiles(await captureOnce(files)), describeFiles(live))
    sh(live, 'rm sparse; mkdir sparse; mv sub/large sparse/; rm -r sub; cp sparse/large sub')
    assert.is(describeFiles(await captureOnce(files)), describeFiles(live))
    assert.is(sh(outside, 'ls'), '', 'nothing is written through a symlink of the earlier image')
  })

test('a write through mmap reaches the image, although it changes no timestamp', async () => {
  const files = openFiles()
  const live = await files.live('data')
  sh(live, 'truncate -s 2M mapped')
  const writer = await startWriter(live, [need(PYTHON_3), '-c', MAPPER])
  files.running.push(writer)
  await captureOnce(files)
  await writeMapped(writer, 'b')
  assert.is(sh(await captureOnce(files), 'head -c 1 mapped'), 'b')
})

test('a file that was skipped as unchanged is copied again after a write through mmap', async () => {
  const files = openFiles()
  const live = await files.live('data')
  sh(live, 'truncate -s 2M mapped')
  const writer = await startWriter(live, [need(PYTHON_3), '-c', MAPPER])
  files.running.push(writer)
  // The file seems to have been quiet for a minute, while its page is still dirty.
  const { now } = Date
  Date.now = () => now() + 60_000
  onCleanUp(() => Object.assign(Date, { now }))
  const version = async () => sh(await captureOnce(files), 'stat -c "%i %z" mapped')
  assert.is(await version(), await version(), 'restic can skip the unchanged file')
  await writeMapped(writer, 'b')
  assert.is(sh(await captureOnce(files), 'head -c 1 mapped'), 'b')
})

test('a group is captured at one instant while its pod writes', async () => {
  const files = openFiles()
  const [log, data] = [await files.live('log'), await files.live('data')]
  const script = `i=1000000000; while :; do i=$((i+1)); echo $i 1<> ${log}/n; echo $i 1<> ${data}/n; [ $i != 1000000001 ] || echo; done`
  const writer = await startWriter(log, ['nice', 'sh', '-c', script])
  files.running.push(writer)
  const capture = await files.capture(['log', 'data'], PAUSED)
  const read = (path: string): number => Number.parseInt(readFileSync(join(path, 'n'), 'utf8'), 10)
  const [logged, stored] = [read(capture.pathOf('log')), read(capture.pathOf('data'))]
  assert.ok(logged === stored || logged === stored + 1, `the log has ${logged}, and the data has ${stored}`)
  assert.ok((files.users?.pausedMs(writer.pod ?? '') ?? 0) > 0, 'probes can learn of the pause')
  await until('the writer continues', () => read(log) > logged)
})

test('a pod that starts during the pause makes the capture start over, and pauses too', async () => {
  const files = openFiles()
  const live = await files.live('data')
  const [first, late] = [await startWriter(live, IDLE), await startWriter(live, IDLE)]
  const listPids = async () => {
    if (!files.running.includes(late)) files.running.push(late)
    return [first.pid]
  }
  files.running.push({ ...first, listPids })
  await captureOnce(files)
  assert.ok((files.users?.pausedMs(late.pod ?? '') ?? 0) > 0, 'the late pod was paused')
})

test('a pause that reaches its limit fails the capture, resumes the pod, and is not repeated at once', async () => {
  const pauseMsMax = 123_456
  let expire = (): void => undefined
  const system = systemClock()
  const clock: Clock = {
    ...system,
    after(delayMs, action) {
      if (delayMs === pauseMsMax) expire = action
      return system.after(delayMs, action)
    },
  }
  const files = openFiles({ clock, limits: { pauseMsMax } })
  const writer = await startWriter(await files.live('data'), IDLE)
  let pauseCount = 0
  const listPids = async () => {
    if (isStopped(writer.pid)) {
      pauseCount++
      expire()
    }
    return [writer.pid]
  }
  files.running.push({ ...writer, listPids })
  for (const expected of [1, 2, 2]) {
    assert.is((await failureFrom(captureOnce(files))).code, 'E_TIMEOUT')
    assert.equal([pauseCount, isStopped(writer.pid)], [expected, false])
  }
})

test('a pause ends when the daemon dies', async () => {
  const writer = await startWriter('/', IDLE)
  const script = `import { preparePause } from '${new URL('../../../node/volumes/files/capture/pause.ts', import.meta.url)}'
    const clock = { after: (ms, action) => (setTimeout(action, ms), () => {}) }
    const pause = await preparePause([{ pod: null, listPids: async () => [${writer.pid}] }], { clock, limitMs: 600_000 })
    await pause.stop(new AbortController().signal)
    console.log()`
  const daemon = await startWriter('/', [process.execPath, '--input-type=module', '-e', script])
  assert.ok(isStopped(writer.pid), 'the pod is paused')
  daemon.child.kill('SIGKILL')
  await until('the pod resumes', () => !isStopped(writer.pid))
})

test('a pause undoes no other stop, and notices a process that was continued', async () => {
  const { users } = openFiles()
  if (users === undefined) throw new Error('the runtime has users')
  const [before, during, plain] = [
    await startWriter('/', IDLE),
    await startWriter('/', IDLE),
    await startWriter('/', IDLE),
  ]
  before.child.kill('SIGSTOP')
  await until('the first process stops', () => isStopped(before.pid))
  const writers = [before, { ...during, mustStayStopped: async () => true }, plain]
  const pause = await preparePause(writers, { users, clock: systemClock(), limitMs: 600_000 })
  await pause.stop(never)
  assert.ok(pause.isIntact(), 'all are stopped')
  plain.child.kill('SIGCONT')
  await until('the pause is broken', () => !pause.isIntact())
  await pause.resume()
  assert.equal(
    [before, during, plain].map(({ pid }) => isStopped(pid)),
    [true, true, false],
  )
})

test('a held capture never changes, and does not block later ones', async () => {
  const files = openFiles({ limits: { holdMsMax: 0 } })
  const live = await files.live('data')
  const labels = async () => (await files.sides()).map(({ label }) => label).sort()
  sh(live, 'echo old > file')
  const held = await files.capture(['data'], PAUSED)
  sh(live, 'echo new > file')
  assert.is(sh(await captureOnce(files), 'cat file'), 'new\n')
  await files.discardCaptures('data')
  assert.equal([await labels(), sh(held.pathOf('data'), 'cat file')], [['capture'], 'old\n'])
  await held.release()
  await files.discardCaptures('data')
  assert.equal(await labels(), [])
})

test('a capture that would fill the disk fails, and leaves no image', async () => {
  const files = openFiles({ directory: mountDirectory('mount -t tmpfs -o size=8m tmpfs') })
  const live = await files.live('data')
  sh(live, `head -c ${5 * MIB} /dev/urandom > large`)
  assert.is((await failureFrom(captureOnce(files))).code, 'E_DISK_FULL')
  assert.equal([await files.sides(), existsSync(join(live, 'large'))], [[], true])
})

test('a listed path that has become a symlink or a FIFO is not read', async () => {
  const root = makeDirectory()
  sh(
    root,
    'mkdir live other; echo x > other/file; ln -s ../other live/folder; ln -s ../other/file live/file; mkfifo live/pipe',
  )
  for (const path of ['folder/file', 'file', 'pipe', 'gone/file'])
    await withLiveFile(join(root, 'live'), path, async () => assert.unreachable(`${path} was opened`))
})

test('activation swaps directories, can be repeated after a crash, and never overwrites files', async () => {
  const files = openFiles()
  const live = await files.live('data')
  const prepare = async (text: string) => sh(await files.side('data', 'copy'), `echo ${text} > file`)
  const activate = (label: string) => files.activate('data', 'copy', { label })
  const contents = async () => [
    sh(live, 'cat file'),
    ...(await files.sides()).map(({ label, path }) => `${label} ${sh(path, 'cat file')}`).sort(),
  ]
  sh(live, 'echo 1 > file')
  await prepare('2')
  files.running.push(await startWriter('/', IDLE))
  assert.is((await failureFrom(activate('aside-1'))).code, 'E_CONFLICT', 'the volume is in use')
  files.running.pop()
  for (const _ of ['first', 'repeated']) await activate('aside-1')
  assert.equal(await contents(), ['2\n', 'aside-1 1\n'])
  await prepare('3')
  assert.is((await failureFrom(activate('aside-1'))).code, 'E_CONFLICT', 'the earlier files stay')
  // A crash between the two renames.
  sh('/', `mv -T ${live} ${await files.side('data', 'aside-2')}`)
  await activate('aside-2')
  assert.equal(await contents(), ['3\n', 'aside-1 1\n', 'aside-2 2\n'])
  assert.is((await failureFrom(files.side('data', '../data'))).code, 'E_INVALID')
  await files.renameSide('data', 'aside-2', 'aside-3')
  await files.renameSide('data', 'aside-3', 'aside-1').then(
    () => assert.unreachable('files were replaced'),
    thrown => assert.is(thrown.code, 'ENOTEMPTY'),
  )
  assert.equal(await contents(), ['3\n', 'aside-1 1\n', 'aside-3 2\n'])
})

test('a volume that arrives as a tar archive is flushed before its move can complete', async () => {
  const directory = makeDirectory()
  const store = withDurableWrites(createVolumeStore(directory))
  sh(await store.directories!.live('source'), 'echo 1 > file')
  sh(directory, `echo 'cat "$2/file" > ${directory}/flushed' | sed '1i #!/bin/sh' > sync; chmod +x sync`)
  const { PATH } = process.env
  process.env.PATH = `${directory}:${PATH}`
  onCleanUp(() => void Object.assign(process.env, { PATH }))
  await store.write('data', store.read('source'))
  assert.is(sh(directory, 'cat flushed'), '1\n')
})

test('volumes that cannot be listed do not pass for missing, which would make them disposable', async () => {
  const directory = makeDirectory()
  const store = createVolumeStore(directory)
  assert.equal(await store.list(), [])
  sh(directory, 'ln -s volumes volumes')
  assert.is(await store.list().catch(thrown => thrown.code), 'E_RUNTIME_UNAVAILABLE')
})

test('a capture pauses a host command unnoticed, and the next command sees activated files', async () => {
  const owner = { cluster: 'files', node: 'ash' }
  const environment = { PATH: process.env.PATH }
  const runtime = createProcessRuntime({
    owner,
    directory: makeDirectory(),
    environment,
    clock: systemClock(),
    log: silentLog,
  })
  await checkCaptureAndActivation(runtime, makeRun(owner, null, COMMANDS.sleep), 'data').finally(
    runtime.close,
  )
})

test.run()
