/**
 * Combines an engine with the process runtime, so that containers without an image run as host processes. The process
 * runtime is loaded lazily: for the first such command, or if an earlier daemon left some behind.
 */
import { existsSync, realpathSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure } from '../diagnostics/errors.ts'
import { podFolderOf } from './host/container-folders.ts'
import { createPodDirectories } from './host/pod-directories.ts'
import { assertUnused } from './host/volume-directories.ts'
import type { RetainedLogs } from './logs/retained-logs.ts'
import type { VolumeStore, VolumeUsers } from './pod-sandbox.ts'
import type { ContainerRun, PodKey, Runtime, RuntimeEvent } from './runtime.ts'

type Deps = {
  readonly engine: Runtime
  /**
   * The logs of earlier runs, shared by both runtimes. Only this wrapper garbage-collects them, because only it sees
   * all containers.
   */
  readonly kept: RetainedLogs
  /** The node's data directory. */
  readonly directory: string
  /** `findVolume` returns the directory of a cluster volume. */
  openProcesses(findVolume: (name: string) => Promise<string>): Promise<Runtime>
}

/** All containers of a pod run in the same runtime. */
export const withHostCommands = async ({
  engine,
  kept,
  directory,
  openProcesses,
}: Deps): Promise<Runtime> => {
  const listeners = new Set<(event: RuntimeEvent) => void>()
  /**
   * The IDs of process pods that may have resources to release. Closed process pods are recognised by their directory
   * until they are removed.
   */
  const open = new Set<string>()
  let opening: Promise<Runtime> | null = null

  const load = async (): Promise<Runtime> => {
    const processes = await openProcesses(name => volumeFolderIn(engine, name))
    for (const { pod } of await processes.openPods()) open.add(pod)
    processes.subscribe(event => {
      for (const listener of [...listeners]) listener(event)
    })
    return processes
  }

  const processes = (): Promise<Runtime> => {
    opening ??= load().catch(thrown => {
      opening = null
      throw thrown
    })
    return opening
  }

  const runtimeOf = async ({ pod }: PodKey): Promise<Runtime> =>
    open.has(pod) || existsSync(podFolderOf(directory, { pod })) ? processes() : engine

  const runtimeFor = async ({ spec, key }: ContainerRun): Promise<Runtime> => {
    if (spec.image !== null) return engine
    open.add(key.pod)
    return processes()
  }

  const fromBoth = async <Item>(query: (runtime: Runtime) => Promise<readonly Item[]>): Promise<Item[]> =>
    (await Promise.all([query(engine), opening?.then(query) ?? []])).flat()

  const listVolumeUsers: VolumeUsers['list'] = volumes =>
    fromBoth(async runtime => (await runtime.volumes?.directories?.users?.list(volumes)) ?? [])

  if (await hasLeftovers(directory)) await processes()

  return {
    ...engine,
    ...(engine.volumes === undefined ? {} : { volumes: withUsers(engine.volumes, listVolumeUsers) }),
    prepare: async (run, options) => (await runtimeFor(run)).prepare(run, options),
    start: async run => (await runtimeFor(run)).start(run),
    stop: async (key, graceMs) => (await runtimeOf(key)).stop(key, graceMs),
    remove: async key => (await runtimeOf(key)).remove(key),
    async closePod(key) {
      await (await runtimeOf(key)).closePod(key)
      open.delete(key.pod)
    },
    openPods: () => fromBoth(runtime => runtime.openPods()),
    connections: async (key, ports) => (await (await runtimeOf(key)).connections?.(key, ports)) ?? null,
    adjust: async (key, spec) => (await runtimeOf(key)).adjust?.(key, spec),
    updateFiles: async (key, position, source) => (await runtimeOf(key)).updateFiles?.(key, position, source),
    joinNetworks: async (key, networks) => (await runtimeOf(key)).joinNetworks?.(key, networks),
    stats: options => fromBoth(async runtime => (await runtime.stats?.(options)) ?? []),
    async list() {
      const states = await fromBoth(runtime => runtime.list())
      await kept.forgetStrays(states.map(({ key }) => key))
      return states
    },
    exec: async (key, command, options) => (await runtimeOf(key)).exec(key, command, options),
    open: async (key, request, options) => (await runtimeOf(key)).open(key, request, options),
    runs: async key => (await runtimeOf(key)).runs(key),
    async *logs(key, options) {
      yield* (await runtimeOf(key)).logs(key, options)
    },
    subscribe(listener) {
      listeners.add(listener)
      const unsubscribe = engine.subscribe(listener)
      return () => {
        listeners.delete(listener)
        unsubscribe()
      }
    },
    async close() {
      await engine.close()
      await (await opening)?.close()
    },
  }
}

/** Host commands use the engine's volumes without the engine's knowledge. `list` finds them too. */
const withUsers = (store: VolumeStore, list: VolumeUsers['list']): VolumeStore => {
  const { directories } = store
  if (directories?.users === undefined) return store
  const activate: typeof directories.activate = async (name, label, previous) => {
    if (!(await directories.sides()).some(side => side.name === name && side.label === label)) return
    await assertUnused({ list }, name, await directories.live(name))
    await directories.activate(name, label, previous)
  }
  return { ...store, directories: { ...directories, activate, users: { ...directories.users, list } } }
}

/** Whether an earlier daemon left pods of the process runtime behind. */
const hasLeftovers = async (directory: string): Promise<boolean> => {
  const folders = await readdir(join(directory, 'pods')).catch(() => [])
  return folders.length > 0 || (await createPodDirectories(realpathSync(directory)).pods()).length > 0
}

/** Host commands and containers share a volume's files, which live in the engine's storage. */
const volumeFolderIn = async ({ volumes }: Runtime, name: string): Promise<string> => {
  await volumes?.create(name)
  const found = (await volumes?.list({ isQuick: true }))?.find(volume => volume.name === name)
  const path = found?.path ?? ''
  if (existsSync(path)) return path
  throw new Failure('E_COMMAND_INVALID', {
    message: `A command cannot have the volume ${name} here.`,
    why: `its files belong to the container engine, and this node may not read ${path}`,
    try: 'run the node as root, or give the container an image',
  })
}
