/**
 * Runtime contract for container engines: what the containers of a pod share through the sandbox that the runtime
 * creates.
 */
import * as assert from 'uvu/assert'
import type { PodSandbox } from '../../node/runtime/pod-sandbox.ts'
import type { ContainerRun, Runtime, RuntimeEvent } from '../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../scheduler/index.ts'
import type { DockerEngine } from '../harness/docker-engine.ts'
import { eventually, freePort, portNamed, responds } from './runtime-ports.ts'
import { COMMANDS, failureFrom, prepared, type RuntimeSuite, until } from './runtime-suite.ts'

const SANDBOX: PodSandbox = { hostname: 'story-1' }

/** Adds a pod sandbox to a run. */
export const withSandbox = (run: ContainerRun, sandbox: Partial<PodSandbox> = {}): ContainerRun => ({
  ...run,
  pod: { ...run.pod, sandbox: { ...SANDBOX, ...sandbox } },
})

/** The run of another container in the same pod. */
export const siblingRun = (
  run: ContainerRun,
  name: string,
  over: Partial<ContainerSpec> = {},
): ContainerRun => ({
  ...run,
  key: { ...run.key, container: name },
  spec: { ...run.spec, name, ...over },
  ports: [],
})

/**
 * Runs a script in the container and returns its output. Merges stderr into stdout, because the engine does not
 * preserve their order.
 */
export const outputIn = async (runtime: Runtime, { key }: ContainerRun, script: string): Promise<string> =>
  (await runtime.exec(key, ['sh', '-c', `exec 2>&1; ${script}`], { timeoutMs: 10_000 })).output.trim()

const exitOf = (events: readonly RuntimeEvent[], { key }: ContainerRun, runtimeId: string) =>
  until(`the exit of ${key.podName} ${key.container}`, () =>
    events.find(event => event.type === 'exited' && event.runtimeId === runtimeId),
  )

export const addPodTests = (contract: RuntimeSuite, engine: () => DockerEngine): void => {
  const containersOf = ({ key }: ContainerRun): readonly string[] =>
    engine()
      .docker('ps', '-aq', '--filter', `label=tutti.pod=${key.pod}`)
      .split('\n')
      .filter(id => id !== '')

  contract('restarting one container of a pod does not disturb the network of the others', async context => {
    const { runtime, make } = context
    const host = await freePort()
    const main = withSandbox(make(COMMANDS.sleep, {}, [portNamed(host, 9090)]))
    const web = ['httpd', '-f', '-p', '9090', '-h', '/etc']
    const side = { ...siblingRun(main, 'side', { command: web }), ports: main.ports }
    const first = await runtime.start(await prepared(runtime, main))
    const second = await runtime.start(await prepared(runtime, side))
    await eventually('the published port responds', () => responds('127.0.0.1', host))
    await eventually('the probe address responds', () => responds(second.probe.address, 9090))
    await runtime.stop(main.key, 100)
    assert.ok(await responds('127.0.0.1', host), 'while the first container is down')
    assert.is.not((await runtime.start(main)).runtimeId, first.runtimeId)
    assert.ok(await responds('127.0.0.1', host), 'after the first container restarted')
    const listed = (await runtime.list()).filter(({ key }) => key.pod === main.key.pod)
    assert.equal(listed.map(({ key }) => key.container).sort(), ['main', 'side'], 'the sandbox is not listed')
    assert.ok(listed.some(({ runtimeId }) => runtimeId === second.runtimeId))
    assert.not.ok(listed.some(({ ownsNetwork }) => ownsNetwork))
    for (const { key } of [main, side]) await runtime.remove(key)
    const { container: _, ...pod } = main.key
    assert.equal(await runtime.openPods?.(), [pod])
    await runtime.closePod?.(pod)
    assert.equal([await runtime.openPods?.(), containersOf(main)], [[], []])
  })

  contract('a pod gets its hostname, host aliases, DNS settings and sysctls', async ({ runtime, make }) => {
    const run = withSandbox(make(COMMANDS.sleep), {
      hostname: 'db-0',
      hostAliases: { 'old.example': '10.1.2.3' },
      dns: { servers: ['10.1.1.1'], search: ['example.org'], options: ['ndots:3'] },
      sysctls: { 'net.core.somaxconn': '321', 'kernel.msgmax': '4321' },
      sharedPidNamespace: true,
    })
    const side = siblingRun(run, 'side', { command: ['sleep', '2000'] })
    await runtime.start(await prepared(runtime, run))
    await runtime.start(await prepared(runtime, side))
    for (const one of [run, side]) {
      assert.is(await outputIn(runtime, one, 'hostname'), 'db-0')
      assert.match(await outputIn(runtime, one, 'cat /etc/hosts'), /^10\.1\.2\.3\s+old\.example$/m)
      const resolver = await outputIn(runtime, one, 'cat /etc/resolv.conf')
      for (const line of ['nameserver 10.1.1.1', 'search example.org', 'options ndots:3'])
        assert.ok(resolver.includes(line), resolver)
      const settings = 'cat /proc/sys/net/core/somaxconn /proc/sys/kernel/msgmax'
      assert.is(await outputIn(runtime, one, settings), '321\n4321')
      assert.match(await outputIn(runtime, one, 'ps'), /sleep 1000[\s\S]*sleep 2000/)
    }
    for (const { key } of [run, side]) await runtime.remove(key)
    await runtime.closePod?.(run.key)
    await runtime.closePod?.(run.key)
    assert.equal(containersOf(run), [])
  })

  contract(
    'when a sandbox exits its containers exit too, and the next start recreates the sandbox',
    async context => {
      const { runtime, make, events } = context
      const run = withSandbox(make(COMMANDS.sleep))
      const side = siblingRun(run, 'side')
      await until('the first connection', () => events.find(event => event.type === 'available'))
      const states = []
      for (const one of [run, side]) states.push(await runtime.start(await prepared(runtime, one)))
      const running = states.map(({ runtimeId }) => runtimeId)
      const sandbox = containersOf(run).find(id => !running.some(other => other.startsWith(id))) ?? ''
      engine().docker('stop', '--time', '10', sandbox)
      for (const id of running) await exitOf(events, run, id)
      const again = await runtime.start(run)
      assert.is(again.state, 'running')
      await runtime.start(side)
      assert.is(await outputIn(runtime, side, 'hostname'), SANDBOX.hostname)
      assert.is(containersOf(run).length, 3)
      for (const { key } of [run, side]) await runtime.remove(key)
      await runtime.closePod?.(run.key)
    },
  )

  contract(
    'a legacy pod without a sandbox keeps running, and new containers join its first container',
    async context => {
      const { runtime, make } = context
      const old = make(COMMANDS.sleep)
      const state = await runtime.start(await prepared(runtime, old))
      assert.is(state.ownsNetwork, true)
      assert.is((await runtime.start(withSandbox(old))).runtimeId, state.runtimeId)
      const side = withSandbox(siblingRun(old, 'side'))
      assert.not.ok((await runtime.start(side)).ownsNetwork)
      assert.is(containersOf(old).length, 2)
      await runtime.remove(side.key)
      await runtime.stop(old.key, 100)
      assert.not.ok((await runtime.start(withSandbox(old))).ownsNetwork, 'its next start has a sandbox')
      await runtime.remove(old.key)
      await runtime.closePod?.(old.key)
    },
  )

  contract(
    'pods of a network resolve each other by name, and the network is removed with its last pod',
    async ({ runtime, make }) => {
      const networkOf = (alias: string) => ({ networks: [{ name: 'shop/default', aliases: [alias] }] })
      const web = withSandbox(make(COMMANDS.sleep), networkOf('web'))
      const db = withSandbox(make(COMMANDS.sleep), networkOf('db'))
      for (const run of [web, db]) await runtime.start(await prepared(runtime, run))
      // Uses nslookup, because ping requires the NET_RAW capability.
      const lookupScript = (name: string) =>
        `timeout 4 nslookup ${name} 2>&1 | grep -q "^Name:.*${name}" && echo found || echo missing`
      assert.is(await outputIn(runtime, web, lookupScript('db')), 'found')
      assert.is(await outputIn(runtime, db, lookupScript('web')), 'found')
      const networks = () => engine().docker('network', 'ls', '--format', '{{.Name}}')
      assert.match(networks(), /^tutti-.*-shop-default$/m)
      for (const { key } of [web, db]) {
        await runtime.remove(key)
        await runtime.closePod?.(key)
      }
      assert.not.match(networks(), /shop-default/)
    },
  )

  contract('a pod with an empty network list has no address', async ({ runtime, make }) => {
    const run = withSandbox(make(COMMANDS.sleep), { networks: [] })
    await runtime.start(await prepared(runtime, run))
    assert.is(await outputIn(runtime, run, 'ip -o addr show scope global | wc -l'), '0')
    await runtime.remove(run.key)
    await runtime.closePod?.(run.key)
  })

  contract(
    'a port conflict fails with E_PORT_IN_USE, and leaves no container or sandbox',
    async ({ runtime, make }) => {
      const host = await freePort()
      const one = withSandbox(make(COMMANDS.sleep, {}, [portNamed(host, 80)]))
      await runtime.start(await prepared(runtime, one))
      const other = withSandbox(make(COMMANDS.sleep, {}, [portNamed(host, 80)]))
      const failure = await failureFrom(runtime.start(other))
      assert.equal([failure.code, failure.facts.port], ['E_PORT_IN_USE', host])
      assert.equal(containersOf(other), [])
      await runtime.remove(one.key)
      await runtime.closePod?.(one.key)
    },
  )
}
