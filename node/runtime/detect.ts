/** Which runtime this machine offers: an engine where one answers, else processes; and what it can carry. */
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
import { chosenSocket, usualSockets } from './engine/default-sockets.ts'
import { openRequest } from './engine/http.ts'
import type { GuardOptions } from './guard/guard-process.ts'
import { withHostCommands } from './host-commands.ts'
import { openImageRecords } from './images/records.ts'
import { createKeptLogs, type KeptLogs } from './logs/retained-logs.ts'
import type { PodNetwork } from './pod-network.ts'
import type { HostEnvironment } from './process/spawn.ts'
import type { Runtime } from './runtime.ts'

export type DetectOptions = {
  readonly wanted: 'auto' | 'docker' | 'process'
  /** Whether a node with an engine also runs commands of the host. */
  readonly wantsCommands: boolean
  /** A path, `unix://PATH` or `tcp://HOST:PORT`. Null: the usual places are tried, best first. */
  readonly dockerSocket: string | null
  readonly environment: HostEnvironment & EngineEnvironment
  /** The node's data directory. */
  readonly directory: string
  readonly clock: Clock
  readonly log: Log
}

/** A runtime that was found but not opened: what a node says about itself before it knows its cluster. */
export type DetectedRuntime = {
  readonly kind: RuntimeKind
  /** As in the row of the node. */
  readonly runsCommands: boolean
  /** For people: `docker at /var/run/docker.sock`. */
  readonly description: string
  readonly capacity: Capacity
  /** As in the row of the node. */
  readonly attributes: Labels
  /** Whether pods run on this very machine, and use its addresses. */
  readonly isLocal: boolean
  /** Where the engine keeps its images on this machine; null: nowhere here. */
  readonly imageDirectory: string | null
  /** How the guard of pods reaches their containers. */
  readonly guard: GuardOptions
  open(owner: { readonly cluster: string; readonly node: string }, network?: PodNetwork): Promise<Runtime>
}

const PING_DEADLINE_MS = 2_000

/** Throws E_RUNTIME_UNAVAILABLE when docker is demanded, or its socket named, and no engine answers there. */
export const detectRuntime = async (options: DetectOptions): Promise<DetectedRuntime> => {
  if (options.wanted === 'process') return processRuntime(options)
  const engines = candidates(options)
  const answers = await Promise.all(engines.map(ping))
  const found = engines.find((_, position) => answers[position] === null)
  if (found !== undefined) {
    const detected = await dockerRuntime(found, options)
    if (formerEngine(options.directory) !== found.text)
      await writeDurably(options.directory, ENGINE_FILE, `${found.text}\n`)
    return detected
  }
  if (options.wanted === 'auto' && options.dockerSocket === null) return processRuntime(options)
  const host = options.environment.DOCKER_HOST
  const isElsewhere = options.dockerSocket === null && /^(tcp|ssh):/.test(host ?? '')
  if (host !== undefined && isElsewhere && formerEngine(options.directory) === null)
    throw engineElsewhere(host)
  throw unavailable(engines[0]?.text ?? '', answers[0] ?? 'no socket was named')
}

/** In the data directory: the engine that has this node's containers. */
const ENGINE_FILE = 'engine'

/**
 * A node that had an engine waits for that one: another that happens to answer first, as at the start of the machine, knows
 * none of its containers.
 */
const candidates = (options: DetectOptions): readonly EngineAddress[] => {
  const { wanted, dockerSocket, environment, directory } = options
  if (dockerSocket !== null) return [engineAddressOf(dockerSocket, environment)]
  const former = wanted === 'docker' ? formerEngine(directory) : null
  const chosen = chosenSocket(environment)
  const places = former === null ? usualSockets(environment) : [...chosen, former]
  return [...new Set(places)].map(place => engineAddressOf(place, environment))
}

const formerEngine = (directory: string): string | null => {
  try {
    return readFileSync(join(directory, ENGINE_FILE), 'utf8').trim() || null
  } catch {
    // The first start with an engine, or since a version that did not write it down.
    return null
  }
}

/** Null when an engine answers there, else why not. Needs no library, so that a machine without an engine loads none. */
const ping = (engine: EngineAddress): Promise<string | null> =>
  new Promise(resolve => {
    const signal = AbortSignal.timeout(PING_DEADLINE_MS)
    const outgoing = openRequest(engine, { path: '/_ping', agent: false, signal })
    outgoing.on('response', response => {
      response.resume()
      resolve(response.statusCode === 200 ? null : `it answered a ping with status ${response.statusCode}`)
    })
    outgoing.on('error', error =>
      resolve(signal.aborted ? `no answer within ${PING_DEADLINE_MS} ms` : messageOf(error)),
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
      const kept = createKeptLogs({ directory, clock, log })
      const shared: KeptLogs = { ...kept, forgetStrays: async () => undefined }
      const images = openImageRecords(directory)
      const parts = { owner, clock, ...(network === undefined ? {} : { network }) }
      const engineWith = (logs: KeptLogs) =>
        createDockerRuntime({
          ...parts,
          socket: address,
          socketPath: socketPath(directory),
          kept: logs,
          images,
        })
      if (!hasProcesses) return engineWith(kept)
      // Also on a node that takes no commands any longer: those of its former run must end.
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
  const { directory, environment, clock, log } = options
  return {
    kind: 'process',
    runsCommands: true,
    description: 'processes on this machine (not a sandbox)',
    capacity: machineCapacity(),
    attributes: { 'node.os': platform(), 'node.arch': machine(), 'node.kernel': release() },
    isLocal: true,
    guard: { directory },
    imageDirectory: null,
    open: async (owner, network) =>
      createProcessRuntime({
        owner,
        directory,
        environment,
        clock,
        log,
        ...(network === undefined ? {} : { network }),
      }),
  }
}
