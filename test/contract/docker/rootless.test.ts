/** Rootless Docker and Podman: a web workload starts, passes its health checks, stops and is removed. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createProber } from '../../../node/agent/prober/prober.ts'
import { systemClock } from '../../../node/async/clock.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import type { Runtime, RuntimeEvent } from '../../../node/runtime/runtime.ts'
import type { HealthCheck, PodPort } from '../../../scheduler/index.ts'
import {
  type RootlessEngine,
  type RootlessKind,
  startRootlessEngine,
} from '../../harness/engine/rootless-engine.ts'
import { must } from '../../harness/run-command.ts'
import { outputIn, siblingRun, withSandbox } from '../runtime-pods.ts'
import { eventually, freePort, responds } from '../runtime-ports.ts'
import { failureFrom, makeRun, prepared, until } from '../runtime-suite.ts'

const OWNER = { cluster: 'c', node: 'n' }
const WEB = ['httpd', '-f', '-p', '8080', '-h', '/etc']
const PORT = { name: 'http', owner: 'main', container: 8_080, protocol: 'tcp' } as const
const CHECK = { port: 'http', intervalMs: 100, timeoutMs: 1_000, startPeriodMs: 0, threshold: 3 }

const rootless = (kind: RootlessKind) => {
  const story = suite<{ engine: RootlessEngine; runtime: Runtime; events: RuntimeEvent[] }>(
    `rootless ${kind}`,
  )

  story.before(async context => {
    context.engine = await startRootlessEngine(kind)
    const { socket } = context.engine
    context.runtime = await createDockerRuntime({ owner: OWNER, socket, clock: systemClock() })
    context.events = []
    context.runtime.subscribe(event => context.events.push(event))
  })

  story.after(async ({ engine, runtime }) => {
    await runtime?.close()
    engine?.close()
  })

  story(
    'a web workload runs, is probed at its published port, and stops',
    async ({ engine, runtime, events }) => {
      const port: PodPort = { ...PORT, host: await freePort() }
      const run = await prepared(runtime, makeRun(OWNER, engine.image, WEB, {}, [port]))
      const started = await runtime.start(run)
      assert.equal(started.probe, { address: '127.0.0.1', ports: { http: port.host }, isProxied: true })
      const prober = createProber(runtime)
      const target = { key: run.key, ...started.probe }
      const checks: HealthCheck[] = [
        { type: 'tcp', ...CHECK },
        { type: 'http', path: '/hosts', ...CHECK },
        { type: 'exec', command: ['test', '-f', '/etc/hosts'], ...CHECK, timeoutMs: 5_000 },
      ]
      for (const check of checks) {
        let result = await prober.probe(check, target)
        for (let left = 50; left > 0 && !result.ok; left--) {
          await pause(100)
          result = await prober.probe(check, target)
        }
        assert.ok(result.ok, result.text)
      }
      await runtime.stop(run.key, 5_000)
      const exit = await until('the exit', () => events.find(event => event.type === 'exited'))
      assert.is(exit.type === 'exited' && exit.runtimeId, started.runtimeId)
      await runtime.remove(run.key)
      assert.equal(await runtime.list(), [])
    },
  )

  story('a pod with a sandbox keeps its port and hostname when a container restarts', async context => {
    const { engine, runtime } = context
    const port: PodPort = { ...PORT, host: await freePort() }
    const main = withSandbox(makeRun(OWNER, engine.image, ['sleep', '1000'], {}, [port]), {
      hostname: 'db-0',
    })
    const side = { ...siblingRun(main, 'side', { command: WEB }), ports: [port] }
    for (const run of [main, side]) await runtime.start(run)
    await runtime.stop(main.key, 100)
    await runtime.start(main)
    await eventually('the published port to respond', () => responds('127.0.0.1', port.host))
    assert.is(await outputIn(runtime, main, 'hostname'), 'db-0')
    for (const { key } of [main, side]) await runtime.remove(key)
    await runtime.closePod?.(main.key)
    assert.equal([await runtime.openPods?.(), await runtime.list()], [[], []])
  })

  return story
}

const docker = rootless('docker')
const podman = rootless('podman')

// For Docker, the runtime contract covers the following cases.
podman(
  'starting a command that is not in the image fails with E_COMMAND_INVALID',
  async ({ engine, runtime }) => {
    const run = await prepared(runtime, makeRun(OWNER, engine.image, ['/no/such/command']))
    assert.is((await failureFrom(runtime.start(run))).code, 'E_COMMAND_INVALID')
  },
)

podman('the health check and exposed ports are read from the image', async ({ engine, runtime }) => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-image-'))
  writeFileSync(
    join(folder, 'Dockerfile'),
    `FROM ${engine.image}\nEXPOSE 3000\nHEALTHCHECK --interval=2s CMD true\n`,
  )
  must('env', [
    'DOCKER_BUILDKIT=0',
    'docker',
    '-H',
    `unix://${engine.socket}`,
    'build',
    '--tag',
    'team/checked',
    folder,
  ])
  rmSync(folder, { recursive: true })
  const plain = makeRun(OWNER, 'team/checked', ['sleep', '1000'])
  const run = await prepared(runtime, { ...plain, pod: { ...plain.pod, takesImagePort: true } })
  const { image } = await runtime.start(run)
  assert.equal(
    [image?.health?.command, image?.health?.intervalMs, image?.exposedPorts],
    [['/bin/sh', '-c', 'true'], 2_000, [3000]],
  )
  await runtime.remove(run.key)
})

podman(
  'the containers of a pod share a network, restart, and can be removed concurrently',
  async ({ engine, runtime }) => {
    const [lower, host] = [await freePort(), await freePort()]
    const port: PodPort = { ...PORT, owner: 'side', host }
    // Podman lists adjacent ports as one range.
    const before: PodPort = { ...PORT, name: 'other', container: port.container - 1, host: lower }
    const pod = { firstContainer: 'main', ports: [before, port] }
    const main = { ...makeRun(OWNER, engine.image, ['sleep', '1000']), pod }
    const key = { ...main.key, container: 'side' }
    const side = { ...main, key, spec: { ...main.spec, name: 'side', command: WEB }, ports: [port] }
    const first = await runtime.start(main)
    const { probe } = await runtime.start(side)
    assert.equal(probe, { address: '127.0.0.1', ports: { http: port.host }, isProxied: true })
    await runtime.stop(main.key, 1_000)
    assert.is.not((await runtime.start(main)).runtimeId, first.runtimeId)
    await runtime.start(side)
    await Promise.all([runtime.remove(main.key), runtime.stop(key, 1_000).then(() => runtime.remove(key))])
    assert.equal(await runtime.list(), [])
  },
)

podman('the log tail counts whole lines, including long ones', async ({ engine, runtime }) => {
  const long = 'head -c 20000 /dev/zero | tr "\\0" x'
  const run = await prepared(
    runtime,
    makeRun(OWNER, engine.image, ['sh', '-c', `echo one; ${long}; echo; echo two`]),
  )
  await runtime.start(run)
  // On a busy machine the exit event of such a short run may never arrive. The listing is reliable.
  await eventually('the exit', async () =>
    (await runtime.list()).some(({ key, state }) => key.pod === run.key.pod && state === 'exited'),
  )
  for (const [tail, expected] of [
    [null, [3, 20_000, 3]],
    [2, [20_000, 3]],
  ] as const) {
    const lengths: number[] = []
    const how = { follow: false, tail, signal: new AbortController().signal }
    for await (const { line } of runtime.logs(run.key, how)) lengths.push(line.length)
    assert.equal(lengths, [...expected])
  }
  await runtime.remove(run.key)
})

docker.run()
podman.run()
