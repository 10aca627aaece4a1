/**
 * Samples the current resource usage of this node and its containers. A sample is cached for a second, and shared by
 * all callers.
 */
import type { Clock } from '../async/clock.ts'
import type { ContainerUse, MachineUse, NodeUse } from '../peers/stats-message.ts'
import type { ContainerStats, Runtime } from '../runtime/runtime.ts'

/** `cpuMs` is the CPU time of all cores since boot. */
export type MachineReading = Omit<MachineUse, 'cpuMillis'> & { readonly cpuMs: number }

export type StatsSource = {
  readonly runtime: Pick<Runtime, 'stats'>
  readonly clock: Clock
  machine(): Promise<MachineReading>
  /**
   * Returns a mapping from the pod id in a container's key to the pod that owns the container now, since a new pod may
   * reuse a container. Called for each sample.
   */
  holders(): (pod: string) => string
}

type Reading = {
  readonly atMs: number
  readonly machine: MachineReading
  readonly containers: readonly ContainerStats[]
}

const FRESH_MS = 1_000
/**
 * CPU usage is the difference between two samples. A sample older than this is discarded, because it would not reflect
 * current usage.
 */
const OLD_MS = 10_000
const SAMPLE_MS = 500
/** If the engine takes longer, this sample omits the containers. Peers wait 4 s for the whole response. */
export const ENGINE_MS_MAX = 3_000

export const createLocalStats = ({
  runtime,
  clock,
  machine,
  holders,
}: StatsSource): (() => Promise<NodeUse>) => {
  let last: Reading | null = null
  let current: { readonly untilMs: number; readonly use: Promise<NodeUse> } | null = null

  const containersNow = async (): Promise<readonly ContainerStats[]> => {
    const timeout = Promise.withResolvers<readonly ContainerStats[]>()
    const cancel = clock.after(ENGINE_MS_MAX, () => timeout.resolve([]))
    try {
      return await Promise.race([runtime.stats?.() ?? [], timeout.promise])
    } catch {
      return []
    } finally {
      cancel()
    }
  }

  const sample = async (): Promise<Reading> => {
    const [seen, containers] = await Promise.all([machine(), containersNow()])
    last = { atMs: clock.monotonicMs(), machine: seen, containers }
    return last
  }

  const measure = async (): Promise<NodeUse> => {
    const isRecent = last !== null && clock.monotonicMs() - last.atMs <= OLD_MS
    const before = isRecent && last !== null ? last : await sample()
    if (!isRecent) await new Promise<void>(done => clock.after(SAMPLE_MS, done))
    return useBetween(before, await sample(), holders())
  }

  return () => {
    if (current === null || clock.monotonicMs() >= current.untilMs)
      current = { untilMs: clock.monotonicMs() + FRESH_MS, use: measure() }
    return current.use
  }
}

const useBetween = (before: Reading, after: Reading, holderOf: (pod: string) => string): NodeUse => {
  const tookMs = Math.max(1, after.atMs - before.atMs)
  const millisOf = (from: number | null | undefined, to: number | null): number | null =>
    // The CPU counter of a restarted container starts again at 0.
    from == null || to === null || to < from ? null : Math.round(((to - from) * 1_000) / tookMs)
  const earlier = new Map(before.containers.map(each => [nameOf(each), each.cpuMs]))
  const { cpuMs, ...machine } = after.machine
  return {
    machine: { ...machine, cpuMillis: millisOf(before.machine.cpuMs, cpuMs) },
    containers: after.containers.map(
      ({ key, cpuMs: spentMs, ...use }): ContainerUse => ({
        ...use,
        pod: holderOf(key.pod),
        container: key.container,
        cpuSpentMs: spentMs,
        cpuMillis: millisOf(earlier.get(nameOf({ key })), spentMs),
      }),
    ),
  }
}

const nameOf = ({ key }: Pick<ContainerStats, 'key'>): string => `${key.pod} ${key.container}`
