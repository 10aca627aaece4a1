/** Orphans: services that were removed from a Compose file. They keep serving until their replacements are ready. */
import { setTimeout as pause } from 'node:timers/promises'
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import type { CommandContext } from '../command.ts'
import { ENDED } from '../output/pod-state.ts'

const POLL_MS = 200

type Leaving = Pick<WorkloadView, 'name' | 'spec'>
type Pod = WorkloadView['spec']['pod']

/** The resources that two services cannot share: volumes, which both would write to, and host ports. */
const exclusiveResources = ({ containers }: Pod): readonly string[] =>
  containers.flatMap(({ mounts = [], ports }) => [
    ...mounts.flatMap(({ source }) => ('volume' in source ? [`volume ${source.volume}`] : [])),
    ...ports.flatMap(({ host, protocol }) => (host === null ? [] : [`port ${host}/${protocol}`])),
  ])

/**
 * Returns the orphans that must stop before the new pods start, because they hold a volume or host port that those pods
 * need.
 */
export const findBlockers = <Each extends Leaving>(
  leaving: readonly Each[],
  created: readonly Pod[],
): readonly Each[] => {
  const needed = new Set(created.flatMap(exclusiveResources))
  return leaving.filter(({ spec }) => exclusiveResources(spec.pod).some(each => needed.has(each)))
}

/** Stops the workloads and waits for their pods to exit. Their definitions are retained, so they can be restarted. */
export const stopAll = async (
  workloads: readonly Leaving[],
  { client, signal }: CommandContext,
): Promise<void> => {
  for (const { name } of workloads) await client.stop(name)
  for (const { name } of workloads)
    while ((await client.pods({ workload: name })).some(({ state }) => !ENDED.has(state)))
      await pause(POLL_MS, undefined, { signal })
}

/** Whether the workload reserves CPU or memory, so that stopping it frees capacity. */
export const reserves = ({ spec }: Leaving): boolean =>
  spec.pod.containers.some(({ resources }) => resources.cpuMillis > 0 || resources.memoryBytes > 0)
