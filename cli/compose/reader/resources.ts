/**
 * Parses a service's resource limits and reservations: `deploy.resources`, and the equivalent legacy fields such as
 * `mem_limit`.
 */
import { parseMemory } from '../../../node/api/manifests/quantities.ts'
import { toDeviceRequests } from './device-requests.ts'
import { compact, some, type Tree, type TreeReader } from './values.ts'

export type Resources = {
  /** `limits` and `resources` (the reservations) are in the format of a container in a workload file. */
  readonly limits: Tree | null
  readonly resources: Tree | null
  /** Engine options, with Docker's `HostConfig` names. */
  readonly options: Tree
}

/** Docker's default CFS period, in microseconds. */
const CPU_PERIOD = 100_000

export const readResources = (service: TreeReader, resources: TreeReader | null): Resources => {
  const limits = resources?.map('limits') ?? null
  const reservations = resources?.map('reservations') ?? null
  const cpu = readCpuLimit(service, readEither(limits, 'cpus', service, 'cpus'))
  const memory = readEither(limits, 'memory', service, 'mem_limit')
  const pids = readEither(limits, 'pids', service, 'pids_limit')
  // Called only to validate that the values are integers.
  limits?.integer('pids', -1, Number.MAX_SAFE_INTEGER)
  service.integer('pids_limit', -1, Number.MAX_SAFE_INTEGER)
  const reserved = compact({
    cpu: reservations?.text('cpus'),
    memory: readEither(reservations, 'memory', service, 'mem_reservation'),
  })
  const deviceRequests = toDeviceRequests(service, reservations)
  if ((reservations?.items('generic_resources').length ?? 0) > 0)
    reservations?.refuse(
      'generic_resources',
      'is not supported: reserve devices, and choose nodes by a label',
    )
  for (const each of [limits, reservations, resources]) each?.end()
  return {
    // In a workload file a reservation without a limit is also the limit. In Docker it is not, so set such limits to
    // 0 (unlimited).
    limits: some({ ...unlimited(reserved), ...compact({ cpu, memory }) }),
    resources: some(reserved),
    options: compact({
      DeviceRequests: deviceRequests,
      MemorySwap: readSwapLimit(service, memory),
      PidsLimit: pids === null ? null : Number(pids),
    }),
  }
}

const unlimited = (reserved: Tree): Tree => Object.fromEntries(Object.keys(reserved).map(name => [name, 0]))

/**
 * Reads a value that may be set both under `deploy.resources` and on the service. As in Docker Compose, the two must be
 * equal.
 */
const readEither = (
  section: TreeReader | null,
  name: string,
  service: TreeReader,
  other: string,
): string | null => {
  const [inner, outer] = [section?.text(name) ?? null, service.text(other)]
  if (inner !== null && outer !== null && parseAmount(inner) !== parseAmount(outer))
    service.refuse(other, `must be the same as ${section?.path.slice(2).join('.')}.${name}, or omitted`)
  return inner ?? outer
}

const parseAmount = (text: string): number | string => {
  if (!Number.isNaN(Number(text))) return Number(text)
  const parsed = parseMemory(text)
  return parsed.ok ? parsed.value : text
}

/** Returns the CPU limit in cores: `cpus` if set, otherwise `cpu_quota` divided by `cpu_period`. */
const readCpuLimit = (service: TreeReader, cpus: string | null): string | null => {
  const quota = service.microseconds('cpu_quota') ?? 0
  const period = service.microseconds('cpu_period') ?? 0
  if (cpus !== null) {
    for (const [name, value] of Object.entries({ cpu_quota: quota, cpu_period: period }))
      if (value > 0) service.warn(name, 'has no effect: cpus takes precedence')
    return cpus
  }
  if (quota > 0) return String(Math.max(1, Math.round((quota * 1000) / (period || CPU_PERIOD))) / 1000)
  if (period > 0) service.warn('cpu_period', 'has no effect without cpu_quota')
  return null
}

/** Reads `memswap_limit`, the limit on memory plus swap. -1 means unlimited, and 0 means unset. */
const readSwapLimit = (service: TreeReader, memory: string | null): number | null => {
  const swap = service.bytes('memswap_limit')
  if (swap === null || swap <= 0) return swap || null
  const limit = memory === null ? 0 : parseAmount(memory)
  if (limit === 0) return service.refuse('memswap_limit', 'needs mem_limit, which it includes')
  return typeof limit === 'number' && swap < limit
    ? service.refuse('memswap_limit', 'must be at least mem_limit, which it includes')
    : swap
}
