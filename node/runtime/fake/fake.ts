/** The fake runtime: the contract of runtime.ts on a virtual host, for simulation and tests. */
import { Failure } from '../../diagnostics/errors.ts'
import type { VolumeStore } from '../pod-sandbox.ts'
import type { ContainerKey, ContainerRun, ContainerState, LogLine, Runtime } from '../runtime.ts'
import { notRunning } from '../sessions/failures.ts'
import { scriptedSession } from '../sessions/scripted-session.ts'
import { type FakeBehavior, type FakeHost, idOf } from './host.ts'
import { scriptFor } from './session.ts'

const OUTPUT_BYTES_MAX = 4_096

/** Creates one node's runtime on the host. The containers survive a daemon crash, and the next runtime finds them. */
export const createFakeRuntime = (
  host: FakeHost,
  owner: { readonly cluster: string; readonly node: string },
): Runtime => {
  const starting = new Map<string, Promise<ContainerState>>()
  const unsubscribes = new Set<() => void>()

  const start = async (run: ContainerRun): Promise<ContainerState> => {
    host.assertAvailable()
    const previous = host.find(run.key)
    if (previous?.state.state === 'running') return previous.state
    const behavior = host.nextBehavior(run)
    await host.wait(behavior.startMs)
    host.assertAvailable()
    failWhenPlanned(behavior, 'start')
    if (host.images?.has(run.spec) === false)
      throw new Failure('E_IMAGE_MISSING', `there is no image ${run.spec.image}`)
    // An earlier daemon of this node may have started the container in the meantime.
    const other = host.find(run.key)
    return other?.state.state === 'running' ? other.state : host.launch(run, behavior)
  }

  const startOnce = (run: ContainerRun): Promise<ContainerState> => {
    const id = idOf(run.key)
    const pending = starting.get(id)
    if (pending !== undefined) return pending
    const started = start(run).finally(() => starting.delete(id))
    starting.set(id, started)
    return started
  }

  return {
    capacity: async () => host.capacity,
    async prepare(run, { signal, progress }) {
      host.assertAvailable()
      const behavior = host.nextBehavior(run)
      progress(`preparing ${run.spec.image ?? run.key.container}`)
      await Promise.race([host.wait(behavior.prepareMs), aborted(signal)])
      signal.throwIfAborted()
      host.assertAvailable()
      failWhenPlanned(behavior, 'prepare')
      if (host.images !== null) await host.images.pull(run.spec)
      return behavior.remark
    },
    start: startOnce,
    async stop(key, graceMs) {
      host.assertAvailable()
      await host.halt(key, graceMs)
      host.assertAvailable()
      return host.find(key)?.state ?? null
    },
    async remove(key) {
      host.assertAvailable()
      await host.halt(key, 0)
      host.forget(key)
    },
    async closePod({ pod }) {
      host.assertAvailable()
      await host.wait(1)
      host.assertAvailable()
      host.closeSandbox(pod)
    },
    volumes: volumesOf(host),
    async openPods() {
      host.assertAvailable()
      const own = host.sandboxes().map(({ key }) => key)
      return own.filter(({ cluster, node }) => cluster === owner.cluster && node === owner.node)
    },
    async list() {
      host.assertAvailable()
      await host.wait(1)
      host.assertAvailable()
      const own = host.containers().map(container => container.state)
      return own.filter(({ key }) => key.cluster === owner.cluster && key.node === owner.node)
    },
    async exec(key, command, { timeoutMs }) {
      host.assertAvailable()
      const container = host.find(key)
      if (container?.state.state !== 'running') throw notRunning(key)
      const elapsedMs = host.clock.monotonicMs() - container.startedAtMonotonicMs
      const { exitCode, output, tookMs } = container.behavior.exec(command, elapsedMs)
      await host.wait(Math.min(tookMs, timeoutMs))
      if (tookMs > timeoutMs) throw new Failure('E_TIMEOUT', `The command timed out after ${timeoutMs} ms.`)
      return { exitCode, output: output.slice(0, OUTPUT_BYTES_MAX) }
    },
    async open(key, request, { signal }) {
      host.assertAvailable()
      const container = host.find(key)
      const isRunning = container?.state.state === 'running'
      const mayHaveEnded = request.type === 'attach' && request.fromStart
      if (container === null || !(isRunning || mayHaveEnded)) throw notRunning(key)
      const exited = async (closed: AbortSignal): Promise<number | null> => {
        await ended(host, key, container.state.runtimeId, closed)
        return host.find(key)?.state.exitCode ?? null
      }
      return scriptedSession(scriptFor(host, { ...container, exited }, request), signal)
    },
    runs: async key => [...host.outputs(key).keys()],
    logs: (key, options) => readLines(host, key, options),
    subscribe(listener) {
      const unsubscribe = host.subscribe(event => {
        const isForeign =
          event.type === 'exited' && (event.key.cluster !== owner.cluster || event.key.node !== owner.node)
        if (!isForeign) listener(event)
      })
      unsubscribes.add(unsubscribe)
      return () => {
        unsubscribe()
        unsubscribes.delete(unsubscribe)
      }
    },
    async close() {
      for (const unsubscribe of unsubscribes) unsubscribe()
      unsubscribes.clear()
    },
  }
}

const volumesOf = (host: FakeHost): VolumeStore => ({
  async list() {
    host.assertAvailable()
    return [...host.volumes].map(([name, { byteLength }]) => ({ name, bytes: byteLength }))
  },
  async create(name) {
    host.assertAvailable()
    if (!host.volumes.has(name)) host.volumes.set(name, new Uint8Array(1024))
  },
  async remove(name) {
    host.assertAvailable()
    host.volumes.delete(name)
  },
  async *read(name) {
    host.assertAvailable()
    const tar = host.volumes.get(name)
    if (tar === undefined) throw new Failure('E_NOT_FOUND', `there is no volume ${name}`)
    yield tar
  },
  async write(name, tar) {
    host.assertAvailable()
    const chunks: Uint8Array[] = []
    for await (const chunk of tar) chunks.push(chunk)
    host.volumes.set(name, Buffer.concat(chunks))
  },
})

const failWhenPlanned = (behavior: FakeBehavior, at: 'prepare' | 'start'): void => {
  if (behavior.failure?.at === at) throw new Failure(behavior.failure.code, behavior.failure.message)
}

const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise(resolve => signal.addEventListener('abort', () => resolve(), { once: true }))

async function* readLines(
  host: FakeHost,
  key: ContainerKey,
  options: Parameters<Runtime['logs']>[1],
): AsyncIterable<LogLine> {
  const outputs = host.outputs(key)
  const run = options.run ?? [...outputs.keys()].at(-1)
  const lines = outputs.get(run ?? '')
  if (run === undefined || lines === undefined) return
  yield* options.tail === null ? lines : lines.slice(Math.max(0, lines.length - options.tail))
  if (options.follow) await ended(host, key, run, options.signal)
}

const ended = (host: FakeHost, key: ContainerKey, runtimeId: string, signal: AbortSignal): Promise<void> =>
  new Promise(resolve => {
    const current = host.find(key)?.state
    if (signal.aborted || current?.runtimeId !== runtimeId || current.state !== 'running') return resolve()
    const finish = () => {
      unsubscribe()
      signal.removeEventListener('abort', finish)
      resolve()
    }
    const unsubscribe = host.subscribe(event => {
      if (event.type === 'exited' && event.runtimeId === runtimeId) finish()
    })
    signal.addEventListener('abort', finish)
  })
