/**
 * Reads only the CPU time and memory of containers, for the usage history. It reads their cgroups directly, which costs
 * a fraction of the engine's stats API. If the cgroups are out of reach, as with a remote engine, it uses that API.
 */
import { setImmediate } from 'node:timers/promises'
import type { ContainerInfo } from 'dockerode'
import type { Engine } from '../engine/client.ts'
import type { ContainerStats } from '../runtime.ts'
import { type Cgroup, findCgroup, readBriefUsage } from './cgroup-stats.ts'
import { isLive, keyOfLabels } from './containers.ts'
import { pidOf } from './pod/connections.ts'
import { statsOf } from './stats.ts'

/** Concurrent stats requests. Older engines respond only at their collector's next tick, up to a second later. */
const REQUESTS_MAX = 64

export const createBriefStats = (
  engine: Engine,
): ((listed: readonly ContainerInfo[]) => Promise<readonly ContainerStats[]>) => {
  /** The cgroups of the running containers, by container id. Null if the cgroup is out of reach. */
  let cgroups = new Map<string, Cgroup | null>()
  return async listed => {
    const current = new Map<string, Cgroup | null>()
    const found: ContainerStats[] = []
    const unreadable: ContainerInfo[] = []
    // One container at a time, so that a sample does not block the event loop.
    for (const info of listed.filter(isLive)) {
      const key = keyOfLabels(info.Labels)
      if (key === null) continue
      let cgroup = cgroups.get(info.Id)
      if (cgroup === undefined) {
        const pid = await pidOf(engine, info.Id).catch(() => 0)
        if (pid === 0) continue
        cgroup = await findCgroup(pid, info.Id)
      }
      current.set(info.Id, cgroup)
      const usage = cgroup === null ? null : await readBriefUsage(cgroup)
      if (usage !== null && usage.cpuMs !== null)
        found.push({ key, ...usage, receivedBytes: null, sentBytes: null })
      else unreadable.push(info)
      await setImmediate()
    }
    cgroups = current
    for (let at = 0; at < unreadable.length; at += REQUESTS_MAX)
      found.push(...(await statsOf(engine, unreadable.slice(at, at + REQUESTS_MAX))))
    return found
  }
}
