/** Kills what has outlived the demo: daemons that restarted automatically, pod processes, and containers. */
import { readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import { fetchFromEngine } from '../../node/runtime/engine/http.ts'
import { pause, sigkill } from './demo-node.ts'
import { type LiveProcess, listLiveProcesses, readOrEmpty } from './processes.ts'

const ROUNDS_MAX = 20
const ROUND_MS = 50
const EXITED_WITHIN_MS = 30_000
const ENGINE_TIMEOUT_MS = 15_000

/**
 * Kills the processes of all nodes below `directory`, or of the node that owns it, and waits until they have exited.
 * Also deletes the in-memory pod files of the nodes below it.
 */
export const killOrphans = async (directory: string): Promise<void> => {
  await killAll(directory)
  for (const node of foldersIn(directory)) {
    const memory = readOrEmpty(() => readFileSync(`${directory}/${node}/shared/.memory`, 'utf8'))
    if (basename(memory).startsWith('tutti-')) rmSync(memory, { recursive: true, force: true })
  }
}

const killAll = async (directory: string): Promise<void> => {
  const killed: LiveProcess[] = []
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const strays = findProcesses(directory)
    if (strays.length === 0) break
    for (const { pid } of strays) sigkill(pid)
    killed.push(...strays)
    await pause(ROUND_MS)
  }
  // A process that was already exiting can be recognised only by its group.
  const isDying = ({ pid, group, isExiting }: LiveProcess): boolean =>
    killed.some(stray => stray.group === group && (stray.pid === pid || isExiting))
  const deadlineMs = performance.now() + EXITED_WITHIN_MS
  while (listLiveProcesses().some(isDying) && performance.now() < deadlineMs) await pause(ROUND_MS)
}

/**
 * Finds the demo's processes in /proc. A daemon has its data directory on its command line; it may still run because it
 * restarts automatically after `tutti chaos` kills it. A pod process has its pod id in its environment
 * (node/runtime/process/process-tree.ts), or its working directory below `directory`. A user's shell may also work
 * there, but it has PATH set and no pod id.
 */
const findProcesses = (directory: string): readonly LiveProcess[] => {
  const pods = new Set(foldersIn(directory).flatMap(node => foldersIn(`${directory}/${node}/pods`)))
  const isStray = (pid: number): boolean => {
    const command = readOrEmpty(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
    if (['/', '\0'].some(end => command.includes(`\0--data\0${directory}${end}`))) return true
    const environment = readOrEmpty(() => readFileSync(`/proc/${pid}/environ`, 'latin1'))
    const pod = podIn(environment)
    if (pods.has(pod)) return true
    if (pod === '' && /(?:^|\0)PATH=/.test(environment)) return false
    return readOrEmpty(() => readlinkSync(`/proc/${pid}/cwd`)).startsWith(`${directory}/`)
  }
  return listLiveProcesses().filter(({ pid }) => pid !== process.pid && isStray(pid))
}

/** Extracts the pod id from a process environment. Nodes of the previous Tutti version set only TUTTI_POD_ID. */
const podIn = (environment: string): string =>
  /(?:^|\0)TUTTI_(?:RUN|POD_ID)=([^/\0]+)/.exec(environment)?.[1] ?? ''

const foldersIn = (path: string): readonly string[] => {
  try {
    return readdirSync(path)
  } catch {
    return []
  }
}

/** Removes all containers of a cluster from the engine. Throws if the engine does not respond. */
export const removeContainers = async (socketPath: string, clusterId: string): Promise<void> => {
  const filters = encodeURIComponent(JSON.stringify({ label: [`tutti.cluster=${clusterId}`] }))
  const listed = await callEngine(socketPath, 'GET', `/containers/json?all=true&filters=${filters}`)
  const containers = JSON.parse(listed) as readonly { readonly Id: string }[]
  await Promise.all(
    containers.map(({ Id }) => callEngine(socketPath, 'DELETE', `/containers/${Id}?force=true&v=true`)),
  )
}

const callEngine = async (socketPath: string, method: 'GET' | 'DELETE', path: string): Promise<string> =>
  (await fetchFromEngine(socketPath, method, path, ENGINE_TIMEOUT_MS)).body
