/** Services that a compose file no longer has. They serve on until those that come in their place are ready. */
import { setTimeout as pause } from 'node:timers/promises'
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import type { CommandContext } from '../command.ts'
import { ENDED } from '../output/pod-state.ts'

const POLL_MS = 200

type Leaving = Pick<WorkloadView, 'name' | 'spec'>
type Pod = WorkloadView['spec']['pod']

/** What only one of two services can have: volumes, which both would write to, and ports of their own node. */
const heldBy = ({ containers }: Pod): readonly string[] =>
  containers.flatMap(({ mounts = [], ports }) => [
    ...mounts.flatMap(({ source }) => ('volume' in source ? [`volume ${source.volume}`] : [])),
    ...ports.flatMap(({ host, protocol }) => (host === null ? [] : [`port ${host}/${protocol}`])),
  ])

/** Those that must end before the new ones begin. */
export const inTheWay = <Each extends Leaving>(
  leaving: readonly Each[],
  created: readonly Pod[],
): readonly Each[] => {
  const needed = new Set(created.flatMap(heldBy))
  return leaving.filter(({ spec }) => heldBy(spec.pod).some(each => needed.has(each)))
}

/** Their rows stay, so they can start again. */
export const stopAll = async (
  workloads: readonly Leaving[],
  { client, signal }: CommandContext,
): Promise<void> => {
  for (const { name } of workloads) await client.stop(name)
  for (const { name } of workloads)
    while ((await client.pods({ workload: name })).some(({ state }) => !ENDED.has(state)))
      await pause(POLL_MS, undefined, { signal })
}

/** Whether its end could make room for others. */
export const reserves = ({ spec }: Leaving): boolean =>
  spec.pod.containers.some(({ resources }) => resources.cpuMillis > 0 || resources.memoryBytes > 0)
