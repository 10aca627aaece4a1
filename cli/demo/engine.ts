/** Whether the demo can use Docker: an engine that answers, and the sample's image on it. */

import { usualSockets } from '../../node/runtime/engine/default-sockets.ts'
import { fetchFromEngine } from '../../node/runtime/engine/http.ts'
import type { DemoRuntime } from './demo-node.ts'

export const SAMPLE_IMAGE = 'nginx:1.27-alpine'
const ANSWER_WITHIN_MS = 2_000
const PULL_WITHIN_MS = 60_000

export type EngineChoice = {
  readonly runtime: DemoRuntime
  readonly reason: string
  /** Of the engine, where one runs the pods. */
  readonly socket?: string
}

/** The engine is the one that the demo's nodes will find, too: the first that answers. */
export const chooseEngine = async (
  wanted: 'auto' | DemoRuntime,
  sockets: readonly string[] = usualSockets(process.env),
): Promise<EngineChoice> => {
  if (wanted === 'process') return { runtime: 'process', reason: 'the built-in process runtime, as asked' }
  const answers = await Promise.all(
    sockets.map(socket => statusOf(socket, 'GET', '/_ping', ANSWER_WITHIN_MS)),
  )
  const socket = sockets[answers.indexOf(200)]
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
  (await statusOf(socket, 'GET', `/images/${SAMPLE_IMAGE}/json`, ANSWER_WITHIN_MS)) === 200

const pull = async (socket: string): Promise<boolean> => {
  const [name, tag] = SAMPLE_IMAGE.split(':')
  await statusOf(socket, 'POST', `/images/create?fromImage=${name}&tag=${tag}`, PULL_WITHIN_MS)
  return hasImage(socket)
}

/** Null when there is no answer in time. */
const statusOf = (
  socketPath: string,
  method: 'GET' | 'POST',
  path: string,
  timeoutMs: number,
): Promise<number | null> =>
  fetchFromEngine(socketPath, method, path, timeoutMs).then(
    ({ status }) => status,
    () => null,
  )
