/** Detects this machine's runtime and its capacity: a container engine if one responds, otherwise host processes. */
import { readFileSync } from 'node:fs'
import { machine, platform, release } from 'node:os'
import { join } from 'node:path'
import type { Capacity, Labels, RuntimeKind } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { writeDurably } from '../files/atomic-write.ts'
import { socketPath } from '../files/paths.ts'
import {
  type EngineAddress,
  type EngineEnvironment,
  engineAddressOf,
  engineElsewhere,
  isLocalEngine,
} from './engine/address.ts'
import { unavailable } from './engine/client.ts'
import { sharesFilesWithEngine } from './engine/containerized-node.ts'
import { chosenSocket, defaultSockets } from './engine/default-sockets.ts'
import { openRequest } from './engine/http.ts'
import type { GuardOptions } from './guard/guard-process.ts'
import { withHostCommands } from './host-commands.ts'
import { openImageRecords } from './images/records.ts'
import { createRetainedLogs, type RetainedLogs } from './logs/retained-logs.ts'
import type { PodNetwork } from './pod-network.ts'
import type { HostEnvironment } from './process/spawn.ts'
import type { Runtime } from './runtime.ts'

export type DetectOptions = {
  readonly wanted: 'auto' | 'docker' | 'process'
  /** Whether a node with an engine also runs host commands (containers without an image) as processes. */
  readonly wantsCommands: boolean
  /** A path, `unix://PATH` or `tcp://HOST:PORT`. If null, the default sockets are tried in order of preference. */
  readonly dockerSocket: string | null
  readonly environment: HostEnvironment & EngineEnvironment
  /** The node's data directory. */
  readonly directory: string
  readonly clock: Clock
  readonly log: Log
}

/**
 * A runtime that is detected but not yet opened. It provides what a node reports about itself before it joins a
 * cluster.
 */
export type DetectedRuntime = {
  readonly kind: RuntimeKind
  /** Whether the node can run host commands. Reported in the node's record. */
  readonly runsCommands: boolean
  /** Human-readable, such as `docker at /var/run/docker.sock`. */
  readonly description: string
  readonly capacity: Capacity
  /** Facts for placement constraints, such as `node.os`. Reported in the node's record. */
  readonly attributes: Labels
  /** Whether pods run on this machine and use its addresses. False for a remote engine. */
  readonly isLocal: boolean
  /** The engine's image directory. Null if it is unknown or not on this machine. */
  readonly imageDirectory: string | null
  /** Tells the pod guard (the watchdog that kills pods with expired leases) how to reach the containers. */
  readonly guard: GuardOptions
  open(owner: { readonly cluster: string; readonly node: string }, network?: PodNetwork): Promise<Runtime>
}

const PING_DEADLINE_MS = 2_000

/** Throws E_RUNTIME_UNAVAILABLE if the docker runtime or a socket was requested explicitly and no engine responds. */
export const detectRuntime = async (options: DetectOptions): Promise<DetectedRuntime> => {
  if (options.wanted === 'process') return processRuntime(options)
  const engines = candidates(options)
  const errors = await Promise.all(engines.map(ping))
  const found = engines.find((_, position) => errors[position] === null)
  if (found !== undefined) {
    const detected = await dockerRuntime(found, options)
    if (readLastEngine(options.directory) !== found.text)
      await writeDurably(options.directory, ENGINE_FILE, `${found.text}\n`)
    return detected
  }
  if (options.wanted === 'auto' && options.dockerSocket === null) return processRuntime(options)
  const host = options.environment.DOCKER_HOST
  const isRemote = options.dockerSocket === null && /^(tcp|ssh):/.test(host ?? '')
  if (host !== undefined && isRemote && readLastEngine(options.directory) === null)
    throw engineElsewhere(host)
  throw unavailable(engines[0]?.text ?? '', errors[0] ?? 'no socket was specified')
}

/** The file in the data directory that records which engine holds this node's containers. */
const ENGINE_FILE = 'engine'

/**
 * The engine addresses to try. A node that has used an engine waits for the same one. Another engine that happens to
 * respond first, for example during boot, has none of the node's containers.
 */
const candidates = (options: DetectOptions): readonly EngineAddress[] => {
  const { wanted, dockerSocket, environment, directory } = options
  if (dockerSocket !== null) return [engineAddressOf(dockerSocket, environment)]
  const last = wanted === 'docker' ? readLastEngine(directory) : null
  const chosen = chosenSocket(environment)
  const sockets = last === null ? defaultSockets(environment) : [...chosen, last]
  return [...new Set(sockets)].map(socket => engineAddressOf(socket, environment))
}

const readLastEngine = (directory: string): string | null => {
  try {
    return readFileSync(join(directory, ENGINE_FILE), 'utf8').trim() || null
  } catch {
    // This is the first start with an engine, or the previous version did not write the file.
    return null
  }
}

/**
 * Returns null if the engine responds, otherwise the error. Uses plain HTTP, so that a machine without an engine never
 * loads dockerode.
 */
const ping = (engine: EngineAddress): Promise<string | null> =>
  new Promise(resolve => {
    const signal = AbortSignal.timeout(PING_DEADLINE_MS)
    const outgoing = openRequest(engine, { path: '/_ping', agent: false, signal })
    outgoing.on('response', response => {
      response.resume()
      resolve(response.statusCode === 200 ? null : `its ping returned status ${response.statusCode}`)
    })
    outgoing.on('error', error =>
      resolve(signal.aborted ? `no response within ${PING_DEADLINE_MS} ms` : messageOf(error)),
    )
    outgoing.end()
  })

const dockerRuntime = async (address: EngineAddress, options: DetectOptions): Promise<DetectedRuntime> => {
  const { clock, directory, log } = options
  const { createDockerRuntime } = await import('./docker/docker.ts')
  const { describeEngine } = await import('./docker/engine-info.ts')
  const { connectEngine } = await import('./engine/client.ts')
  const engine = await connectEngine(address)
  const { capacity, attributes, imageDirectory } = await describeEngine(engine).finally(() => engine.close())
  const isLocal = isLocalEngine(address)
  const hasProcesses = isLocal && platform() === 'linux' && sharesFilesWithEngine()
  return {
    kind: 'docker',
    runsCommands: hasProcesses && options.wantsCommands,
    description: `docker at ${address.text}`,
    capacity,
    attributes,
    isLocal,
    guard: { engine: address.text, ...(hasProcesses ? { directory } : {}) },
    imageDirectory: isLocal ? imageDirectory : null,
    async open(owner, network) {
      const kept = createRetainedLogs({ directory, clock, log })
      const shared: RetainedLogs = { ...kept, forgetStrays: async () => undefined }
      const images = openImageRecords(directory)
      const parts = { owner, clock, ...(network === undefined ? {} : { network }) }
      const engineWith = (logs: RetainedLogs) =>
        createDockerRuntime({
          ...parts,
          socket: address,
          socketPath: socketPath(directory),
          kept: logs,
          images,
        })
      if (!hasProcesses) return engineWith(kept)
      // This applies even if host commands are now disabled, because those from the previous daemon must still be
      // stopped.
      return withHostCommands({
        engine: await engineWith(shared),
        kept,
        directory,
        async openProcesses(findVolume) {
          const { createProcessRuntime } = await import('./process/process.ts')
          return createProcessRuntime({ ...options, ...parts, kept: shared, findVolume })
        },
      })
    },
  }
}

const processRuntime = async (options: DetectOptions): Promise<DetectedRuntime> => {
  const { createProcessRuntime, machineCapacity } = await import('./process/process.ts')
  return {
    kind: 'process',
    runsCommands: true,
    description: 'processes on this machine (not a sandbox)',
    capacity: machineCapacity(),
    attributes: { 'node.os': platform(), 'node.arch': machine(), 'node.kernel': release() },
    isLocal: true,
    guard: { directory: options.directory },
    imageDirectory: null,
    open: async (owner, network) =>
      createProcessRuntime({ ...options, owner, ...(network === undefined ? {} : { network }) }),
  }
}
