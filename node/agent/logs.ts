/** Reads the logs of one local pod: all its containers merged into one stream, across past and future restarts. */
import { isEnded, type PodId, type State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { createFanIn, mergeOrdered, pause } from '../async/stream.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { ContainerKey, ContainerState, LogLine, Runtime } from '../runtime/runtime.ts'
import { keyIdOf, keyOf } from './assignments/assignments.ts'

export type PodLogLine = LogLine & { readonly container: string }

export type PodLogOptions = {
  readonly follow: boolean
  /** Start with this many last lines of each container. Null means all retained lines. */
  readonly tail: number | null
  /** Omit lines that are older than this time. */
  readonly sinceMs?: number
  /** Read only the last exited run. `follow` is then ignored. */
  readonly isPrevious?: boolean
  readonly signal: AbortSignal
}

export type LogSource = {
  readonly runtime: Pick<Runtime, 'list' | 'runs' | 'logs'>
  readonly clock: Clock
  readonly state: () => State
}

/**
 * A null `container` selects all containers of the pod. Throws E_NOT_FOUND if this node does not know the pod or the
 * container.
 */
export type LogsOf = (
  pod: PodId,
  container: string | null,
  options: PodLogOptions,
) => AsyncIterable<PodLogLine>

/** Whether the pod belongs to a workload that exists. A later workload of the same name does not inherit its output. */
export const hasReadableLogs = (
  { pods, workloads }: Pick<State, 'pods' | 'workloads'>,
  id: string,
): boolean => {
  const pod = pods.get(id as PodId)
  const workload = pod && workloads.get(pod.workload)
  return pod !== undefined && workload !== undefined && pod.createdIndex >= workload.createdIndex
}

/** How often a following reader polls for a restarted container. */
const RESTART_POLL_MS = 500

export const createLogsOf = (source: LogSource): LogsOf =>
  async function* logsOf(pod, container, options) {
    const { isPrevious = false, follow } = options
    const names = await listNames(source, pod, container, options)
    if (isPrevious) return yield* readPrevious(source, pod, names, options)
    const containers = names.map(name => readLines(source, pod, name, options))
    if (!follow) return yield* mergeOrdered(containers, compareTimes)
    const merged = createFanIn<PodLogLine>(options.signal, { ...ORDER, clock: source.clock })
    for (const lines of containers) merged.add(lines)
    merged.seal()
    yield* merged.values
  }

const compareTimes = (a: PodLogLine, b: PodLogLine): number => a.atMs - b.atMs

/** How long the merge waits for an idle container before it emits the lines of the others. */
const ORDER = { compare: compareTimes, firstMs: 200, nextMs: 100 }

const isLive = ({ state }: LogSource, pod: PodId): boolean => {
  const row = state().pods.get(pod)
  return row !== undefined && !isEnded(row.state)
}

const listContainers = async ({ runtime, state }: LogSource, pod: PodId): Promise<ContainerState[]> => {
  const row = state().pods.get(pod)
  const keyId = row === undefined ? pod : keyIdOf(row)
  return (await runtime.list()).filter(({ key }) => key.pod === keyId)
}

/**
 * Lists the names of the containers to read. In follow mode, waits for the first containers of a pod that is still
 * being prepared.
 */
const listNames = async (
  source: LogSource,
  pod: PodId,
  container: string | null,
  { follow, signal }: PodLogOptions,
): Promise<readonly string[]> => {
  for (;;) {
    const row = source.state().pods.get(pod)
    const found = await listContainers(source, pod)
    const known = [
      ...(row?.containers.map(({ name }) => name) ?? []),
      ...found.map(({ key }) => key.container),
    ]
    const names = [...new Set(known)]
    if (container !== null && names.includes(container)) return [container]
    if (container === null && names.length > 0) return names
    if (row === undefined || (container !== null && names.length > 0)) throw unknown(pod, container, names)
    if (!follow || !isLive(source, pod) || signal.aborted) return []
    await pause(source.clock, RESTART_POLL_MS, signal)
  }
}

const unknown = (pod: PodId, container: string | null, names: readonly string[]): Failure =>
  container === null || names.length === 0
    ? new Failure('E_NOT_FOUND', `The pod ${pod} has no output on this node.`, { facts: { pod } })
    : new Failure(
        'E_NOT_FOUND',
        { message: `The pod ${pod} has no container ${container}.`, try: `one of ${names.join(', ')}` },
        { facts: { pod, container } },
      )

/**
 * Returns the container's key, or null if the cluster or pod is not known here yet. Prefers the replicated state,
 * because a container that is being replaced is missing from runtime listings.
 */
const findKey = async (source: LogSource, pod: PodId, container: string): Promise<ContainerKey | null> => {
  const { cluster, pods } = source.state()
  const row = pods.get(pod)
  if (cluster !== null && row !== undefined) return keyOf(cluster.id, row, container)
  return (await listContainers(source, pod)).find(({ key }) => key.container === container)?.key ?? null
}

/** Reads the last exited run of each container. Throws E_NOT_FOUND if there is none. */
async function* readPrevious(
  source: LogSource,
  pod: PodId,
  names: readonly string[],
  { tail, signal, sinceMs = 0 }: PodLogOptions,
): AsyncGenerator<PodLogLine> {
  const containers = await listContainers(source, pod)
  const running = containers.filter(({ state }) => state === 'running').map(({ runtimeId }) => runtimeId)
  const found: AsyncGenerator<PodLogLine>[] = []
  for (const name of names) {
    const key = await findKey(source, pod, name)
    const runs = key === null ? [] : await source.runtime.runs(key)
    const run = runs.filter(id => !running.includes(id)).at(-1)
    if (key === null || run === undefined) continue
    const lines = source.runtime.logs(key, { run, follow: false, tail, ...since(sinceMs), signal })
    found.push(linesSince(sinceMs, name, lines))
  }
  if (found.length === 0) throw new Failure('E_NOT_FOUND', 'there is no previous run', { facts: { pod } })
  yield* mergeOrdered(found, compareTimes)
}

/** Omits a `sinceMs` of 0, so that the runtime can simply read from the beginning. */
const since = (sinceMs: number) => (sinceMs === 0 ? {} : { sinceMs })

async function* linesSince(
  sinceMs: number,
  container: string,
  lines: AsyncIterable<LogLine>,
): AsyncGenerator<PodLogLine> {
  for await (const line of lines) if (line.atMs >= sinceMs) yield { ...line, container }
}

async function* readLines(
  source: LogSource,
  pod: PodId,
  container: string,
  { follow, tail, signal, sinceMs = 0 }: PodLogOptions,
): AsyncGenerator<PodLogLine> {
  const seen = new Set<string>()
  for (;;) {
    const key = await findKey(source, pod, container)
    const runs = key === null ? [] : await source.runtime.runs(key)
    const fresh = runs.filter(run => !seen.has(run))
    if (key !== null && fresh.length > 0) {
      const parts = await splitTail(source.runtime, key, fresh, seen.size === 0 ? tail : null, signal)
      for (const run of runs) seen.add(run)
      for (const [at, part] of parts.entries()) {
        const isLast = at === parts.length - 1
        const options = { ...part, follow: follow && isLast, ...since(sinceMs), signal }
        yield* linesSince(sinceMs, container, source.runtime.logs(key, options))
      }
    }
    if (!follow || signal.aborted || !isLive(source, pod)) return
    await pause(source.clock, RESTART_POLL_MS, signal)
  }
}

type Part = { readonly run: string; readonly tail: number | null }

/** Finds the runs that contain the last `tail` lines, and how many lines to take from the oldest of them. */
const splitTail = async (
  runtime: LogSource['runtime'],
  key: ContainerKey,
  runs: readonly string[],
  tail: number | null,
  signal: AbortSignal,
): Promise<readonly Part[]> => {
  if (tail === null) return runs.map(run => ({ run, tail: null }))
  const parts: Part[] = []
  let left = tail
  for (const run of runs.toReversed()) {
    let count = 0
    // With a single run there is no need to count its lines.
    if (runs.length > 1 && left > 0)
      for await (const _ of runtime.logs(key, { run, follow: false, tail: left, signal })) count++
    const isWhole = runs.length > 1 && count < left
    parts.unshift({ run, tail: isWhole ? null : left })
    if (!isWhole) break
    left -= count
  }
  return parts
}
