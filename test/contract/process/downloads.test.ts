/**
 * A container's downloads exist when it starts: in the working directory of a process, or in a dedicated directory of
 * an image.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import { DOWNLOADS_EMPTY_DIR, DOWNLOADS_FOLDER, type Download } from '../../../scheduler/index.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { until } from '../../harness/run-command.ts'
import { failureFrom, makeRun } from '../runtime-suite.ts'

const owner = { cluster: 'downloads', node: 'ash' }
const directory = mkdtempSync(join(tmpdir(), 'tutti-downloads-'))
let engine: DockerEngine
let server: Server
let runtimes: readonly (readonly [string | null, Runtime])[]
let origin = ''

test.before(async () => {
  const files = join(directory, 'files')
  mkdirSync(join(files, 'app'), { recursive: true })
  writeFileSync(join(files, 'app', 'text'), 'packed')
  writeFileSync(join(files, 'tool'), '#!/bin/sh\necho ran\n')
  execFileSync('tar', ['-czf', join(files, 'app.tgz'), '-C', files, 'app'])
  symlinkSync(directory, join(files, 'out'))
  execFileSync('tar', ['-czf', join(files, 'link.tgz'), '-C', files, 'out'])
  server = createServer(({ url = '' }, response) => {
    if (url === '/moved') return void response.writeHead(302, { location: '/tool' }).end()
    if (url === '/away') return void response.writeHead(302, { location: 'http://169.254.1.1/' }).end()
    if (url.includes('%2f')) return void response.end('strange')
    try {
      response.end(readFileSync(join(files, url)))
    } catch {
      response.writeHead(404).end()
    }
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  engine = await startDockerEngine()
  const clock = systemClock()
  const common = { owner, clock }
  const socketPath = join(directory, 'tutti.sock')
  runtimes = [
    [
      null,
      createProcessRuntime({ ...common, directory, environment: { PATH: process.env.PATH }, log: silentLog }),
    ],
    [TEST_IMAGE, await createDockerRuntime({ ...common, socket: engine.socket, socketPath })],
  ]
})
test.after(async () => {
  for (const [, runtime] of runtimes ?? []) await runtime.close()
  engine?.close()
  server?.close()
  rmSync(directory, { recursive: true, force: true })
})

const runWith = (image: string | null, command: string, downloads: readonly Download[]) => {
  const run = makeRun(owner, image, ['sh', '-c', command])
  return { ...run, spec: { ...run.spec, downloads } }
}

test('a download can be extracted, made executable, renamed or left unextracted', async () => {
  for (const [image, runtime] of runtimes) {
    const folder = image === null ? '.' : DOWNLOADS_FOLDER
    const run = runWith(image, `cd ${folder} && cat app/text && ./bin/tool && ls && test -f kept.tgz`, [
      { url: `${origin}/app.tgz` },
      { url: `${origin}/moved`, name: 'bin/tool', isExecutable: true },
      { url: `${origin}/app.tgz`, name: 'kept.tgz', isKept: true },
    ])
    await runtime.start(run)
    const ended = await until('the exit', 30_000, async () => {
      const found = (await runtime.list()).find(({ key }) => key.pod === run.key.pod)
      return found?.state === 'exited' ? found : null
    })
    assert.is(ended.exitCode, 0, image ?? 'process runtime')
    await runtime.remove(run.key)
  }
})

test('a file:// archive is extracted, found through MESOS_SANDBOX or a mount, and denied to confined pods', async () => {
  const downloads = [{ url: `file://${directory}/files/app.tgz` }]
  const mount = {
    path: '/text',
    source: { type: 'empty', name: DOWNLOADS_EMPTY_DIR },
    subPath: 'app/text',
  } as const
  for (const [image, runtime] of runtimes) {
    const path = image === null ? '$MESOS_SANDBOX/app/text' : mount.path
    const plain = runWith(image, `cd / && test "$(cat ${path})" = packed`, downloads)
    const run = { ...plain, env: { MESOS_TASK_ID: 'web' }, mounts: image === null ? [] : [mount] }
    await runtime.start(run)
    const code = await until('the exit', 30_000, async () => {
      const found = (await runtime.list()).find(({ key }) => key.pod === run.key.pod)
      return found?.exitCode ?? null
    })
    assert.is(code, 0, image ?? 'process runtime')
    await runtime.remove(run.key)
    const confined = { ...runWith(image, 'true', downloads), confinement: { clusterRanges: [] } }
    assert.match((await failureFrom(runtime.start(confined))).why ?? '', 'host-mounts')
    await runtime.remove(confined.key).catch(() => undefined)
  }
})

test('neither a file name nor a symlink can escape the download directory', async () => {
  for (const [image, runtime] of runtimes) {
    const run = runWith(image, 'sleep 9', [
      { url: `${origin}/link.tgz` },
      { url: `${origin}/tool`, name: 'out/x' },
    ])
    const failure = await failureFrom(runtime.start(run))
    assert.match(`${failure.message} ${failure.why}`, /the symlink out, which points outside the directory/)
    assert.not(existsSync(join(directory, 'x')))
    const folder = image === null ? '.' : DOWNLOADS_FOLDER
    const odd = runWith(image, `test -f ${folder}/y`, [{ url: `${origin}/a/..%2f..%2f..%2fy` }])
    await runtime.start(odd)
    const code = await until('the exit', 20_000, async () => {
      const found = (await runtime.list()).find(({ key }) => key.pod === odd.key.pod)
      return found?.exitCode ?? null
    })
    assert.is(code, 0)
    await runtime.remove(odd.key)
  }
})

test('a failed download fails the start with its URL and the reason', async () => {
  for (const [image, runtime] of runtimes)
    for (const [path, why] of [
      ['/absent', /404/],
      ['/away', /link-local/],
    ] as const) {
      const run = runWith(image, 'true', [{ url: `${origin}${path}` }])
      const failure = await runtime.start(run).then(
        () => assert.unreachable('the container started'),
        thrown => thrown,
      )
      assert.match(failure.message, `${origin}${path} cannot be fetched`)
      assert.match(failure.why, why)
      await runtime.remove(run.key).catch(() => undefined)
    }
})

test.run()
