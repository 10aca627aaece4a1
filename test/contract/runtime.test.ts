import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import * as assert from 'uvu/assert'
import { removeContainers } from '../../cli/demo/orphans.ts'
import { systemClock } from '../../node/async/clock.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { createDockerRuntime } from '../../node/runtime/docker/docker.ts'
import { createFakeRuntime } from '../../node/runtime/fake/fake.ts'
import { type BehaviorOf, FakeHost, steadyBehavior } from '../../node/runtime/fake/host.ts'
import { withHostCommands } from '../../node/runtime/host-commands.ts'
import { createRetainedLogs } from '../../node/runtime/logs/retained-logs.ts'
import { createProcessRuntime } from '../../node/runtime/process/process.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { makeProcessSandbox } from '../harness/process-sandbox.ts'
import { debugStories } from './runtime/debug.ts'
import { imageConfigStories } from './runtime/image-config.ts'
import { followStories, logStories, longLineStories } from './runtime/logs.ts'
import { retainedFileStories, retainedStories } from './runtime/retained.ts'
import { addMountTests } from './runtime-mounts.ts'
import { addPodTests } from './runtime-pods.ts'
import { addPortTests, eventually, freePort, portNamed, responds } from './runtime-ports.ts'
import { COMMANDS, failureFrom, makeRun, prepared, runtimeContract, until } from './runtime-suite.ts'
import { addRealSessionTests, addSessionTests } from './session-suite.ts'

const isCommand = (command: readonly string[], other: readonly string[]): boolean =>
  JSON.stringify(command) === JSON.stringify(other)

/** Simulates the contract's commands for the fake runtime. */
const simulateCommands: BehaviorOf = ({ spec: { command, image } }) => {
  const is = (other: readonly string[]) => isCommand(command, other)
  const ends = (afterMs: number, code: number) => ({ afterMs, code, outOfMemory: false })
  const exit = is(COMMANDS.exitThree) ? ends(100, 3) : is(COMMANDS.talkAndEnd) ? ends(300, 0) : null
  const missingCommand = {
    at: 'start',
    code: 'E_COMMAND_INVALID',
    message: `The command ${command[0]} is not found.`,
  } as const
  const missingImage = {
    at: 'prepare',
    code: 'E_IMAGE_MISSING',
    message: `The image ${image} is not there.`,
  } as const
  return {
    ...steadyBehavior,
    exit: command[2] === 'sleep 0.5; exit 4' ? ends(500, 4) : exit,
    stopMs: is(COMMANDS.stubborn) ? 60_000 : 20,
    failure: is(COMMANDS.missing) ? missingCommand : image !== null ? missingImage : null,
    lines: is(COMMANDS.talkAndEnd)
      ? [
          { stream: 'stdout', line: 'one' },
          { stream: 'stdout', line: 'two' },
        ]
      : [
          { stream: 'stdout', line: 'one' },
          { stream: 'stderr', line: 'two' },
          { stream: 'stdout', line: 'three' },
        ],
    exec: argv => {
      if (isCommand(argv, COMMANDS.echoOut)) return { exitCode: 5, output: 'out\n', tookMs: 1 }
      if (isCommand(argv, COMMANDS.leaveBehind)) return { exitCode: 0, output: 'checked\n', tookMs: 1 }
      if (isCommand(argv, COMMANDS.proceed)) return { exitCode: 0, output: '', tookMs: 1 }
      if (isCommand(argv, COMMANDS.flood)) return { exitCode: 0, output: 'x'.repeat(100_000), tookMs: 1 }
      return { exitCode: 0, output: '', tookMs: 1_000_000 }
    },
  }
}

const fake = runtimeContract('fake', async () => {
  const capacity = { cpuMillis: 2_000, memoryBytes: 1_000_000 }
  const host = new FakeHost({ clock: systemClock(), behaviorOf: simulateCommands, capacity })
  return { open: async owner => createFakeRuntime(host, owner), image: null, close: async () => {} }
})

const childEnvironment = { PATH: process.env.PATH, HOME: '/tmp' }

const processes = runtimeContract('process', async () => {
  const { directory, close } = makeProcessSandbox()
  const options = { directory, environment: childEnvironment, clock: systemClock(), log: silentLog }
  return {
    open: async owner => createProcessRuntime({ owner, ...options }),
    image: null,
    close: async () => close(),
  }
})

let engine: DockerEngine | null = null

const getEngine = (): DockerEngine => {
  assert.ok(engine !== null, 'the engine is up')
  return engine as DockerEngine
}

/** The Docker runtime combined with the process runtime, as on a node with an engine. */
const docker = runtimeContract('docker with host commands', async () => {
  engine = await startDockerEngine()
  const { socket } = engine
  const { directory, close } = makeProcessSandbox()
  const clock = systemClock()
  const log = silentLog
  const kept = createRetainedLogs({ directory, clock, log })
  return {
    open: async owner =>
      withHostCommands({
        engine: await createDockerRuntime({ owner, socket, clock, kept }),
        kept,
        directory,
        openProcesses: async findVolume =>
          createProcessRuntime({
            owner,
            directory,
            environment: childEnvironment,
            clock,
            log,
            kept,
            findVolume,
          }),
      }),
    image: TEST_IMAGE,
    close: async () => {
      getEngine().close()
      close()
    },
  }
})

for (const story of [fake, processes, docker]) {
  addSessionTests(story)
  retainedStories(story)
  followStories(story)
}
for (const story of [processes, docker]) {
  addRealSessionTests(story)
  logStories(story)
  retainedFileStories(story)
}

addPortTests(processes)
addPortTests(docker)
addPodTests(docker, getEngine)
debugStories(docker)
longLineStories(docker)
addMountTests(docker, getEngine)
imageConfigStories(docker, getEngine)

processes('the daemon’s environment does not leak into a process', async ({ runtime, make }) => {
  process.env.TUTTI_CONTRACT_SECRET = 'secret'
  try {
    const run = make(COMMANDS.sleep)
    await runtime.start(await prepared(runtime, run))
    const { output } = await runtime.exec(run.key, ['env'], { timeoutMs: 5_000 })
    assert.not.match(output, /TUTTI_CONTRACT_SECRET/)
    assert.match(output, /^HOME=\/tmp$/m)
  } finally {
    delete process.env.TUTTI_CONTRACT_SECRET
  }
})

processes('client connections are counted', async ({ runtime, make }) => {
  const run = make(['sh', '-c', 'exec busybox httpd -f -p $PORT -h /'], {}, [portNamed(await freePort(), 0)])
  await runtime.start(await prepared(runtime, run))
  const port = run.ports[0]?.host ?? 0
  await eventually('the port to respond', () => responds('127.0.0.1', port))
  const has = (count: number) => async () => (await runtime.connections?.(run.key, run.ports)) === count
  await eventually('no connection', has(0))
  const client = connect({ host: '127.0.0.1', port })
  client.write('GET / HT')
  await eventually('one connection with a pending request', has(1))
  client.destroy()
  await eventually('the connection to close', has(0))
})

processes('a command’s process group is stopped when it exits', async ({ runtime, make, events }) => {
  const run = make(['sh', '-c', 'sleep 1000 & echo $!; exit 0'])
  await runtime.start(await prepared(runtime, run))
  await until('the exit', () =>
    events.find(event => event.type === 'exited' && event.key.pod === run.key.pod),
  )
  const lines: string[] = []
  const signal = new AbortController().signal
  for await (const { line } of runtime.logs(run.key, { follow: false, tail: null, signal })) lines.push(line)
  await eventually('the child to exit', async () => {
    try {
      return / Z /.test(readFileSync(`/proc/${lines[0]}/stat`, 'utf8'))
    } catch {
      return true
    }
  })
})

processes('a command named like a shell builtin runs as a program', async ({ runtime, make, events }) => {
  const run = make(['false'])
  await runtime.start(await prepared(runtime, run))
  const exit = await until('the exit', () =>
    events.find(event => event.type === 'exited' && event.key.pod === run.key.pod),
  )
  assert.is(exit.type === 'exited' ? exit.exitCode : null, 1)
})

docker('a host command runs next to a container, and shares its volume', async world => {
  const { runtime, make, fixture, events } = world
  const mounts = (path: string) => [{ path, source: { type: 'volume', name: 'shared' } }] as const
  const imaged = {
    ...make(['sh', '-c', 'echo image > /data/said; exec sleep 1000']),
    mounts: mounts('/data'),
  }
  const host = make(['sh', '-c', 'cat data/said; exec sleep 1000'], { image: null })
  const command = { ...host, mounts: mounts('data') }
  await runtime.start(await prepared(runtime, imaged))
  await eventually('the file', async () => {
    const { exitCode } = await runtime.exec(imaged.key, ['test', '-s', '/data/said'], { timeoutMs: 5_000 })
    return exitCode === 0
  })
  const { runtimeId } = await runtime.start(await prepared(runtime, command))
  const pods = (states: readonly { readonly key: { readonly pod: string } }[]) =>
    states.map(({ key }) => key.pod).sort()
  const both = [imaged.key.pod, command.key.pod].sort()
  assert.equal(pods(await runtime.list()), both, 'both are listed')
  assert.equal(pods((await runtime.stats?.()) ?? []), both, 'both are measured')
  await eventually('the output of the command', async () => {
    const lines: string[] = []
    const signal = new AbortController().signal
    for await (const { line } of runtime.logs(command.key, { follow: false, tail: null, signal }))
      lines.push(line)
    return lines.join() === 'image'
  })
  const later = await fixture.open({ cluster: command.key.cluster, node: command.key.node })
  const adopted = (await later.list()).find(({ key }) => key.pod === command.key.pod)
  assert.equal([adopted?.runtimeId, adopted?.state], [runtimeId, 'running'], 'the command is adopted')
  await later.close()
  await runtime.stop(command.key, 5_000)
  await until('the exit', () =>
    events.find(event => event.type === 'exited' && event.key.pod === command.key.pod),
  )
  await runtime.closePod(command.key)
  await runtime.remove(command.key)
  assert.equal(pods(await runtime.list()), [imaged.key.pod], 'the container keeps running')
})

docker('containers get labels, resource limits and no-new-privileges', async ({ runtime, make }) => {
  const run = make(COMMANDS.sleep, { resources: { cpuMillis: 500, memoryBytes: 64 * 1_024 * 1_024 } })
  const { runtimeId } = await runtime.start(await prepared(runtime, run))
  const [seen] = JSON.parse(getEngine().docker('inspect', runtimeId))
  assert.equal(seen.Config.Labels['tutti.pod'], run.key.pod)
  assert.equal(seen.Config.Labels['tutti.pod-name'], run.key.podName)
  assert.match(seen.Name, /^\/tutti-story\.\d+-pod\d+$/)
  assert.is(seen.HostConfig.Memory, 64 * 1_024 * 1_024)
  assert.is(seen.HostConfig.NanoCpus, 500_000_000)
  assert.equal(seen.HostConfig.SecurityOpt, ['no-new-privileges'])
  assert.is(seen.HostConfig.RestartPolicy.Name, 'no')
  assert.is(seen.HostConfig.LogConfig.Config['max-size'], '10m')
  assert.is(seen.HostConfig.Init, true)
})

docker('limits below the engine’s minimum are raised to that minimum', async ({ runtime, make }) => {
  const run = make(COMMANDS.sleep, { resources: { cpuMillis: 1, memoryBytes: 1 } })
  const { runtimeId } = await runtime.start(await prepared(runtime, run))
  const [seen] = JSON.parse(getEngine().docker('inspect', runtimeId))
  assert.equal([seen.HostConfig.NanoCpus, seen.HostConfig.Memory], [10_000_000, 6 * 1_024 * 1_024])
})

docker('the limits of a running container change in place', async ({ runtime, make }) => {
  const megabytes = (count: number) => ({ cpuMillis: 0, memoryBytes: count * 1_024 * 1_024 })
  const run = make(COMMANDS.sleep, { resources: megabytes(64) })
  const { runtimeId } = await runtime.start(await prepared(runtime, run))
  await runtime.adjust?.(run.key, { ...run.spec, resources: { ...megabytes(96), cpuMillis: 500 } })
  const [seen] = JSON.parse(getEngine().docker('inspect', runtimeId))
  assert.equal([seen.HostConfig.Memory, seen.HostConfig.NanoCpus], [96 * 1_024 * 1_024, 500_000_000])
  assert.is((await runtime.start(run)).runtimeId, runtimeId, 'the container is not restarted')
})

docker('an OOM kill is reported as out of memory', async ({ runtime, make, events }) => {
  const greedy = ['sh', '-c', 'sleep 0.5; exec tail /dev/zero']
  const run = make(greedy, { resources: { cpuMillis: 0, memoryBytes: 8 * 1_024 * 1_024 } })
  await runtime.start(await prepared(runtime, run))
  const exit = await until('the exit', () =>
    events.find(event => event.type === 'exited' && event.key.pod === run.key.pod),
  )
  assert.equal(exit.type === 'exited' && [exit.exitCode, exit.outOfMemory], [137, true])
  const [listed] = (await runtime.list()).filter(({ key }) => key.pod === run.key.pod)
  assert.equal([listed?.state, listed?.exitCode, listed?.outOfMemory], ['exited', 137, true])
})

docker('the containers of a pod share the first one’s network', async ({ runtime, fixture }) => {
  const owner = { cluster: 'contract', node: 'ash' }
  const host = await freePort()
  const first = makeRun(owner, fixture.image, COMMANDS.sleep)
  const port = { ...portNamed(host, 9090), owner: 'side' }
  const pod = { firstContainer: 'main', ports: [port] }
  const { runtimeId } = await runtime.start(await prepared(runtime, { ...first, pod }))
  const side = {
    ...first,
    key: { ...first.key, container: 'side' },
    spec: { ...first.spec, name: 'side', command: ['httpd', '-f', '-p', '9090', '-h', '/'] },
    ports: [port],
    pod,
  }
  const state = await runtime.start(await prepared(runtime, side))
  assert.equal(state.probe.ports, { http: 9090 })
  await eventually('the probe address to respond', () => responds(state.probe.address, 9090))
  await eventually('the port published by the first container to respond', () => responds('127.0.0.1', host))
  assert.is(
    getEngine().docker('port', runtimeId).trim(),
    `9090/tcp -> 127.0.0.1:${host}`,
    'the port is published on no other address',
  )
})

docker('a log gap is reported only when the engine’s rotation has dropped lines', async world => {
  const { runtime, make, events } = world
  const signal = new AbortController().signal
  for (const [megabytes, isDropped] of [
    [11, false],
    [22, true],
  ] as const) {
    const print = `head -c ${megabytes}000000 /dev/zero | tr "\\0" x | fold -w 9999`
    const run = await prepared(runtime, make(['sh', '-c', print]))
    await runtime.start(run)
    await until('the exit', () => events.find(({ type, ...of }) => 'key' in of && of.key.pod === run.key.pod))
    let gapCount = 0
    for await (const { stream } of runtime.logs(run.key, { follow: false, tail: null, signal }))
      if (stream === 'gap') gapCount++
    assert.is(gapCount, isDropped ? 1 : 0, `${megabytes} MB`)
  }
})

docker('the demo’s cleanup removes the containers of its own cluster only', async ({ runtime, make }) => {
  await runtime.start(await prepared(runtime, make(COMMANDS.sleep)))
  await removeContainers(getEngine().socket, 'another')
  assert.is((await runtime.list()).length > 0, true)
  await removeContainers(getEngine().socket, 'contract')
  assert.equal(await runtime.list(), [])
})

docker('an image that exists locally is not pulled', async ({ runtime, make }) => {
  const messages: string[] = []
  const run = make(COMMANDS.sleep)
  await runtime.prepare(run, { signal: new AbortController().signal, progress: text => messages.push(text) })
  assert.equal(messages, [])
})

docker(
  'the death and the recovery of the engine are each reported once',
  async ({ runtime, make, events }) => {
    const run = make(COMMANDS.sleep)
    const { runtimeId } = await runtime.start(await prepared(runtime, run))
    await until('the first connection', () => events.find(event => event.type === 'available'))
    getEngine().kill()
    const down = await until('unavailable', () => events.find(event => event.type === 'unavailable'))
    assert.ok(down.type === 'unavailable' && down.reason.length > 0)
    const failure = await failureFrom(runtime.list())
    assert.is(failure.code, 'E_RUNTIME_UNAVAILABLE')
    assert.match(failure.message, /docker\.sock/)
    assert.match(failure.hint ?? '', /--docker-socket/)
    await getEngine().revive()
    await until('available again', () => events.at(-1)?.type === 'available')
    assert.equal(
      events.map(event => event.type),
      ['available', 'unavailable', 'available'],
    )
    const [found] = (await runtime.list()).filter(({ key }) => key.pod === run.key.pod)
    assert.is(found?.runtimeId, runtimeId)
    assert.is(found?.state, 'running')
  },
)

docker('a hung engine is reported as unavailable until it responds again', async ({ events }) => {
  await until('the first connection', () => events.find(event => event.type === 'available'))
  getEngine().freeze()
  try {
    await until('unavailable', () => events.find(event => event.type === 'unavailable'))
  } finally {
    getEngine().thaw()
  }
  await until('available again', () => events.at(-1)?.type === 'available')
})

fake.run()
processes.run()
docker.run()
