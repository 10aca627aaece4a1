/**
 * `tutti demo`: starts a three-node cluster on this machine's loopback addresses, deploys a sample web service, and
 * prints the elapsed time after each step. The nodes are real daemons in a temporary directory. Ctrl-C removes all
 * processes, containers and files.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import type { Style } from '../output/style.ts'
import type { Terminal } from '../output/terminal.ts'
import { DemoNode, type DemoRuntime, pause } from './demo-node.ts'
import { chooseEngine, SAMPLE_IMAGE } from './engine.ts'
import { killOrphans, removeContainers } from './orphans.ts'

const SAMPLE = fileURLToPath(new URL('./web.mjs', import.meta.url))
const PODS = 3
const HEALTHY_WITHIN_MS = 90_000
const PODS_GONE_WITHIN_MS = 15_000
const POLL_MS = 50

export type DemoOptions = {
  readonly terminal: Terminal
  readonly style: Style
  readonly signal: AbortSignal
  readonly runtime: 'auto' | DemoRuntime
  readonly version: string
  /** The command by which the user runs Tutti, for hints. */
  readonly ownName: string
  /** Whether to retain the data directory on exit. */
  readonly isKept: boolean
}

/** The container engine and cluster id, for removing containers that a killed node has left behind. */
type EngineUse = { readonly socket: string; readonly clusterId: string }

/** Runs until the signal aborts, and returns the exit code. Always cleans up the nodes, pods and files. */
export const runDemo = async (options: DemoOptions): Promise<number> => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-demo-'))
  const nodes = [
    new DemoNode('ash', '127.0.0.1', directory),
    new DemoNode('birch', '127.0.0.2', directory),
    new DemoNode('cedar', '127.0.0.3', directory),
  ]
  let engine: EngineUse | null = null
  try {
    await startDemo(options, nodes, directory, use => {
      engine = use
    })
    await new Promise<void>(resolve => {
      if (options.signal.aborted) resolve()
      options.signal.addEventListener('abort', () => resolve())
    })
    return 0
  } catch (thrown) {
    if (options.signal.aborted) return 130
    throw thrown
  } finally {
    await cleanUp(options, nodes, directory, engine)
  }
}

const startDemo = async (
  options: DemoOptions,
  nodes: readonly DemoNode[],
  directory: string,
  useEngine: (use: EngineUse) => void,
): Promise<void> => {
  const { terminal, style, signal } = options
  const startedMs = performance.now()
  const step = (text: string) =>
    terminal.write(` ${style.paint('good', '✔')} ${text.padEnd(58)}${seconds(startedMs)}\n`)
  const choice = await chooseEngine(options.runtime)
  await terminal.write(` tutti ${options.version} · ${choice.reason}\n\n`)

  const [first, ...others] = nodes as [DemoNode, ...DemoNode[]]
  first.start({ runtime: choice.runtime, join: null, token: null })
  const { clusterId } = await first.ready(signal)
  if (choice.socket !== undefined) useEngine({ socket: choice.socket, clusterId })
  await step(`${first.name.padEnd(6)} ${first.peerAddress}  leader`)
  const { token } = await first
    .client(signal)
    .createToken({ kind: 'join', uses: others.length, ttlMs: 600_000 })
  for (const node of others) node.start({ runtime: choice.runtime, join: first.peerAddress, token })
  for (const node of others) {
    await node.ready(signal)
    await step(`${node.name.padEnd(6)} ${node.peerAddress}  joined`)
  }

  await first.client(signal).apply({ spec: sampleSpec(choice.runtime) })
  const pods = await awaitHealthyPods(first, signal)
  await step(
    `web    ${PODS}/${PODS} healthy  (${pods
      .map(pod => pod.node)
      .sort()
      .join(', ')})`,
  )
  const [service] = await first.client(signal).services()
  const { path } = await first.client(signal).createLoginLink()
  const port = service?.ports[0]?.nodePort ?? null
  await terminal.write(formatHints(pods, port, path, first, directory, options))
}

const formatHints = (
  pods: readonly PodView[],
  port: number | null,
  path: string,
  first: DemoNode,
  directory: string,
  { style, isKept, ownName }: DemoOptions,
): string => {
  const urls = pods.flatMap(pod => pod.ports.slice(0, 1).map(({ host }) => `http://${pod.address}:${host}`))
  const service = `http://127.0.0.1:${port}`
  const bold = (text: string) => style.paint('bold', text)
  const command = (text: string) => `${ownName} ${text.padEnd('chaos break kill --leader'.length)}  `
  return `
   dashboard  ${bold(`http://${first.apiAddress}${path}`)}
              (the link works once, within a minute; for another: ${ownName} ui)
   service    ${bold(service)}  (balanced over ${PODS})
   pods       ${urls.map(bold).join('  ')}
   connect    ${bold(`export TUTTI_CONNECT=${first.connection}`)}

 in another terminal, try:
   curl ${service}
   ${command('ps')}list the pods and their nodes
   ${command('scale web=6')}scale the service
   ${command('shell')}a prompt with completion
   ${command('chaos break kill --leader')}lose a machine for 10 s, and see its pods move
 Ctrl-C stops everything${isKept ? `; ${directory} is kept` : ` and deletes ${directory}`}
`
}

const sampleSpec = (runtime: DemoRuntime): unknown => {
  const health = { http: '/health', interval: '1s', timeout: '1s', startPeriod: '20s', threshold: 3 }
  const container =
    runtime === 'docker'
      ? { image: SAMPLE_IMAGE, ports: [80], health: { ...health, http: '/' } }
      : { command: [process.execPath, SAMPLE], health }
  const service = { ports: [{ port: 80, published: true }] }
  return { name: 'web', kind: 'service', count: PODS, pod: { containers: [container] }, service }
}

const awaitHealthyPods = async (node: DemoNode, signal: AbortSignal): Promise<readonly PodView[]> => {
  const client = node.client(signal)
  const deadlineMs = performance.now() + HEALTHY_WITHIN_MS
  let pods: readonly PodView[] = []
  while (performance.now() < deadlineMs) {
    signal.throwIfAborted()
    pods = (await client.pods()).filter(pod => pod.workload === 'web')
    if (pods.filter(pod => pod.health === 'healthy').length === PODS) return pods
    await pause(POLL_MS)
  }
  const states = pods.map(pod => `${pod.name} ${pod.state} ${pod.reason ?? ''}`).join('; ')
  throw new Failure('E_DEPLOY_FAILED', { message: 'the sample workload did not become healthy', why: states })
}

/**
 * Cleans up in order: the workloads, so that the nodes stop their pods; the nodes; the orphans of killed nodes; the
 * files.
 */
const cleanUp = async (
  options: DemoOptions,
  nodes: readonly DemoNode[],
  directory: string,
  engine: EngineUse | null,
): Promise<void> => {
  const { terminal } = options
  const startedMs = performance.now()
  terminal.note('\n stopping …\n')
  await removeWorkloads(nodes).catch(thrown => terminal.note(`   ${messageOf(thrown)}\n`))
  await Promise.all(nodes.map(node => node.stop()))
  await killOrphans(directory)
  if (engine !== null)
    await removeContainers(engine.socket, engine.clusterId).catch(thrown =>
      terminal.note(`   containers of ${engine.clusterId} may be left: ${messageOf(thrown)}\n`),
    )
  if (!options.isKept) rmSync(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  terminal.note(` stopped  ${seconds(startedMs)}\n`)
}

const removeWorkloads = async (nodes: readonly DemoNode[]): Promise<void> => {
  const node = nodes.find(candidate => !candidate.hasEnded())
  if (node === undefined) return
  const client = node.client(AbortSignal.timeout(PODS_GONE_WITHIN_MS))
  for (const { name } of await client.workloads())
    await client.remove(name).catch(thrown => {
      // The runs of a scheduled workload are removed with it, so they may already be gone.
      if (!(thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')) throw thrown
    })
  const deadlineMs = performance.now() + PODS_GONE_WITHIN_MS
  while (performance.now() < deadlineMs && (await client.pods()).length > 0) await pause(POLL_MS)
}

const seconds = (startedMs: number): string => `${((performance.now() - startedMs) / 1_000).toFixed(1)}s`
