/** What a service may use of its node: `deploy.resources`, and the older fields with the same meaning. */
import { parseMemory } from '../../../node/api/manifests/quantities.ts'
import { deviceRequestsOf } from './device-requests.ts'
import { present, some, type Tree, type TreeReader } from './values.ts'

export type Amounts = {
  /** As a container of a workload file has them. */
  readonly limits: Tree | null
  readonly resources: Tree | null
  /** By Docker's own names. */
  readonly options: Tree
}

/** Microseconds, as an engine has it. */
const CPU_PERIOD = 100_000

export const amountsOf = (service: TreeReader, resources: TreeReader | null): Amounts => {
  const limits = resources?.map('limits') ?? null
  const reservations = resources?.map('reservations') ?? null
  const cpu = shareOf(service, eitherOf(limits, 'cpus', service, 'cpus'))
  const memory = eitherOf(limits, 'memory', service, 'mem_limit')
  const pids = eitherOf(limits, 'pids', service, 'pids_limit')
  // They also check that it is a number.
  limits?.whole('pids', -1, Number.MAX_SAFE_INTEGER)
  service.whole('pids_limit', -1, Number.MAX_SAFE_INTEGER)
  const least = present({
    cpu: reservations?.text('cpus'),
    memory: eitherOf(reservations, 'memory', service, 'mem_reservation'),
  })
  const deviceRequests = deviceRequestsOf(service, reservations)
  if ((reservations?.items('generic_resources').length ?? 0) > 0)
    reservations?.refuse(
      'generic_resources',
      'is not supported: reserve devices, and choose nodes by a label',
    )
  for (const each of [limits, reservations, resources]) each?.end()
  return {
    // A reservation alone would be the limit, too. In Docker it limits nothing.
    limits: some({ ...unlimited(least), ...present({ cpu, memory }) }),
    resources: some(least),
    options: present({
      DeviceRequests: deviceRequests,
      MemorySwap: swapOf(service, memory),
      PidsLimit: pids === null ? null : Number(pids),
    }),
  }
}

const unlimited = (least: Tree): Tree => Object.fromEntries(Object.keys(least).map(name => [name, 0]))

/** An amount that may stand at two places. Compose refuses different ones. */
const eitherOf = (
  section: TreeReader | null,
  name: string,
  service: TreeReader,
  other: string,
): string | null => {
  const [inner, outer] = [section?.text(name) ?? null, service.text(other)]
  if (inner !== null && outer !== null && amountOf(inner) !== amountOf(outer))
    service.refuse(other, `must be the same as ${section?.path.slice(2).join('.')}.${name}, or left out`)
  return inner ?? outer
}

const amountOf = (text: string): number | string => {
  if (!Number.isNaN(Number(text))) return Number(text)
  const parsed = parseMemory(text)
  return parsed.ok ? parsed.value : text
}

/** In processors. A quota is the time in each period. */
const shareOf = (service: TreeReader, cpus: string | null): string | null => {
  const quota = service.microseconds('cpu_quota') ?? 0
  const period = service.microseconds('cpu_period') ?? 0
  if (cpus !== null) {
    for (const [name, value] of Object.entries({ cpu_quota: quota, cpu_period: period }))
      if (value > 0) service.warn(name, 'has no effect: the limit of cpus counts')
    return cpus
  }
  if (quota > 0) return String(Math.max(1, Math.round((quota * 1000) / (period || CPU_PERIOD))) / 1000)
  if (period > 0) service.warn('cpu_period', 'has no effect without cpu_quota')
  return null
}

/** Memory and swap together. -1: any amount; 0: as without the field. */
const swapOf = (service: TreeReader, memory: string | null): number | null => {
  const swap = service.bytes('memswap_limit')
  if (swap === null || swap <= 0) return swap || null
  const least = memory === null ? 0 : amountOf(memory)
  if (least === 0) return service.refuse('memswap_limit', 'needs mem_limit, which it includes')
  return typeof least === 'number' && swap < least
    ? service.refuse('memswap_limit', 'must be at least mem_limit, which it includes')
    : swap
}
