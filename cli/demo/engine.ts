/**
 * Chooses the demo's runtime. It uses containers if a Docker-compatible engine responds and has or can pull the sample
 * image.
 */

import { defaultSockets } from '../../node/runtime/engine/default-sockets.ts'
import { fetchFromEngine } from '../../node/runtime/engine/http.ts'
import type { DemoRuntime } from './demo-node.ts'

export const SAMPLE_IMAGE = 'nginx:1.27-alpine'
const TIMEOUT_MS = 2_000
const PULL_TIMEOUT_MS = 60_000

export type EngineChoice = {
  readonly runtime: DemoRuntime
  readonly reason: string
  /** The engine's socket path. Absent for the process runtime. */
  readonly socket?: string
}

/** Picks the first socket that responds, which is the engine that the demo's nodes will also choose. */
export const chooseEngine = async (
  requested: 'auto' | DemoRuntime,
  sockets: readonly string[] = defaultSockets(process.env),
): Promise<EngineChoice> => {
  if (requested === 'process')
    return { runtime: 'process', reason: 'the built-in process runtime, as requested' }
  const statuses = await Promise.all(sockets.map(socket => fetchStatus(socket, 'GET', '/_ping', TIMEOUT_MS)))
  const socket = sockets[statuses.indexOf(200)]
  if (socket === undefined)
    return { runtime: 'process', reason: 'no container engine found → the built-in process runtime' }
  if ((await hasImage(socket)) || (await pull(socket)))
    return { runtime: 'docker', reason: `the engine at ${socket}, with ${SAMPLE_IMAGE}`, socket }
  return {
    runtime: 'process',
    reason: `the engine at ${socket} cannot get ${SAMPLE_IMAGE} → the built-in process runtime`,
  }
}

const hasImage = async (socket: string): Promise<boolean> =>
  (await fetchStatus(socket, 'GET', `/images/${SAMPLE_IMAGE}/json`, TIMEOUT_MS)) === 200

const pull = async (socket: string): Promise<boolean> => {
  const [name, tag] = SAMPLE_IMAGE.split(':')
  await fetchStatus(socket, 'POST', `/images/create?fromImage=${name}&tag=${tag}`, PULL_TIMEOUT_MS)
  return hasImage(socket)
}

/** Returns the HTTP status, or null if the request fails or times out. */
const fetchStatus = async (...request: Parameters<typeof fetchFromEngine>): Promise<number | null> =>
  (await fetchFromEngine(...request).catch(() => null))?.status ?? null
