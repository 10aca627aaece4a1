/** Ends what outlived the demo: nodes that start again, and pods, as processes of the machine and containers of its engine. */
import { readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import { fetchFromEngine } from '../../node/runtime/engine/http.ts'
import { pause } from './demo-node.ts'

const ROUNDS_MAX = 20
const ROUND_MS = 50
const ENGINE_ANSWERS_WITHIN_MS = 15_000

/**
 * Resolves when no process belongs to the nodes below `directory` any more, or after about a second. Files of pods that are in memory
 * go with them.
 */
export const killOrphans = async (directory: string): Promise<void> => {
  await killAll(directory)
  for (const node of foldersIn(directory)) {
    const memory = textOf(() => readFileSync(`${directory}/${node}/shared/.memory`, 'utf8'))
    if (basename(memory).startsWith('tutti-')) rmSync(memory, { recursive: true, force: true })
  }
}

const killAll = async (directory: string): Promise<void> => {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const strays = processesOf(directory)
    if (strays.length === 0) return
    for (const pid of strays) kill(pid)
    await pause(ROUND_MS)
  }
}

/**
 * A node names its files on its command line: one that `tutti chaos` has killed starts again by itself. A pod's environment names the pod
 * (node/runtime/process/process-tree.ts), or it works below the directory. A person's shell may work there too, but has a PATH and names no pod.
 */
const processesOf = (directory: string): number[] => {
  const pods = new Set(foldersIn(directory).flatMap(node => foldersIn(`${directory}/${node}/pods`)))
  const isStray = (pid: number): boolean => {
    const command = textOf(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
    if (command.includes(`\0--data\0${directory}/`)) return true
    const environment = textOf(() => readFileSync(`/proc/${pid}/environ`, 'latin1'))
    const pod = podIn(environment)
    if (pods.has(pod)) return true
    if (pod === '' && /(?:^|\0)PATH=/.test(environment)) return false
    return textOf(() => readlinkSync(`/proc/${pid}/cwd`)).startsWith(`${directory}/`)
  }
  return foldersIn('/proc')
    .filter(name => /^\d+$/.test(name))
    .map(Number)
    .filter(pid => pid !== process.pid && isStray(pid))
}

/** Nodes of the version before told the id alone. */
const podIn = (environment: string): string =>
  /(?:^|\0)TUTTI_(?:RUN|POD_ID)=([^/\0]+)/.exec(environment)?.[1] ?? ''

const foldersIn = (path: string): readonly string[] => {
  try {
    return readdirSync(path)
  } catch {
    return []
  }
}

/** Empty when the process has ended, or belongs to another user. */
const textOf = (read: () => string): string => {
  try {
    return read()
  } catch {
    return ''
  }
}

const kill = (pid: number): void => {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // Gone in the meantime.
  }
}

/** Removes what the engine at a socket still has of a cluster. Throws when the engine does not answer. */
export const removeContainers = async (socketPath: string, clusterId: string): Promise<void> => {
  const filters = encodeURIComponent(JSON.stringify({ label: [`tutti.cluster=${clusterId}`] }))
  const listed = await ask(socketPath, 'GET', `/containers/json?all=true&filters=${filters}`)
  const containers = JSON.parse(listed) as readonly { readonly Id: string }[]
  await Promise.all(
    containers.map(({ Id }) => ask(socketPath, 'DELETE', `/containers/${Id}?force=true&v=true`)),
  )
}

const ask = async (socketPath: string, method: 'GET' | 'DELETE', path: string): Promise<string> =>
  (await fetchFromEngine(socketPath, method, path, ENGINE_ANSWERS_WITHIN_MS)).body
