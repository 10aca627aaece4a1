/**
 * Runs commands without an image as processes beside the containers of an engine. Nothing for them is loaded before the first one, or before
 * what an earlier run of the program has left.
 */
import { existsSync, realpathSync } from 'node:fs'
import { access, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure } from '../diagnostics/errors.ts'
import { podFolderOf } from './host/container-folders.ts'
import { createPodDirectories } from './host/pod-directories.ts'
import type { KeptLogs } from './logs/retained-logs.ts'
import type { ContainerRun, PodKey, Runtime, RuntimeEvent } from './runtime.ts'

type Parts = {
  readonly engine: Runtime
  /** Shared by both runtimes. They leave it to this one to forget strays. */
  readonly kept: KeptLogs
  /** The node's data directory. */
  readonly directory: string
  /** `findVolume`: the directory of a volume of the cluster. */
  openProcesses(findVolume: (name: string) => Promise<string>): Promise<Runtime>
}

/** All containers of a pod run in the same place. */
export const withHostCommands = async ({
  engine,
  kept,
  directory,
  openProcesses,
}: Parts): Promise<Runtime> => {
  const listeners = new Set<(event: RuntimeEvent) => void>()
  /** Ids of the pods of processes that may have something to close. The others have a folder until they are removed. */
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

  const fromBoth = async <Item>(ask: (runtime: Runtime) => Promise<readonly Item[]>): Promise<Item[]> =>
    (await Promise.all([ask(engine), opening?.then(ask) ?? []])).flat()

  if (await hasLeftovers(directory)) await processes()

  return {
    ...engine,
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
    stats: () => fromBoth(async runtime => (await runtime.stats?.()) ?? []),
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

/** Of pods that an earlier run of the program has started. */
const hasLeftovers = async (directory: string): Promise<boolean> => {
  const folders = await readdir(join(directory, 'pods')).catch(() => [])
  return folders.length > 0 || (await createPodDirectories(realpathSync(directory)).pods()).length > 0
}

/** A volume has the same files for commands and for containers: those that the engine keeps. */
const volumeFolderIn = async ({ volumes }: Runtime, name: string): Promise<string> => {
  await volumes?.create(name)
  const found = (await volumes?.list({ isQuick: true }))?.find(volume => volume.name === name)
  const path = found?.path ?? ''
  const isReachable = await access(path).then(
    () => true,
    () => false,
  )
  if (isReachable) return path
  throw new Failure('E_COMMAND_INVALID', {
    message: `A command cannot have the volume ${name} here.`,
    why: `its files belong to the container engine, and this node may not read ${path}`,
    try: 'run the node as root, or give the container an image',
  })
}
