/** `docker update`: changes resource limits and the restart policy in place. */
import { hasHostCommands } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { checkFields } from '../../../../api/manifests/fields.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { renderDocument } from '../../../../api/manifests/shared-workload.ts'
import { json } from '../../../../api/requests/reply.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import type { Container } from '../../model/containers.ts'
import { isPlain } from '../../model/plain.ts'
import type { Act } from '../../protocol/deps.ts'
import { CONTAINERS } from '../documents/translation.ts'
import { checkBody } from '../documents/validate.ts'
import { isUp } from './stop.ts'

/** The `HostConfig` fields that Docker can change in a running container. */
const ADJUSTABLE: ReadonlySet<string> = new Set([
  'BlkioWeight',
  'CpuPeriod',
  'CpuQuota',
  'CpuRealtimePeriod',
  'CpuRealtimeRuntime',
  'CpuShares',
  'CpusetCpus',
  'CpusetMems',
  'Memory',
  'MemoryReservation',
  'MemorySwap',
  'NanoCpus',
  'PidsLimit',
  'RestartPolicy',
])

export const updateContainer: Act<[Container]> = async ({ gateway, operations }, request, container) => {
  const body = ((await request.body()) ?? {}) as JsonMap
  const workload = gateway.state().workloads.get(container.pod.workload)
  if (workload === undefined || !isPlain(workload))
    throw conflict({
      message: `${container.name} cannot be changed alone`,
      why: `it is a pod of the workload ${container.pod.workload}`,
      try: 'tutti apply, or docker service update',
    })
  const changes = Object.fromEntries(Object.entries(body).filter(([, value]) => isSet(value)))
  if (Object.keys(changes).length === 0) return json({ Warnings: null })
  const shown = renderDocument(CONTAINERS, workload) as JsonMap
  const host = (shown.HostConfig ?? {}) as JsonMap
  const problem = validateUpdate(host, changes)
  if (problem !== null) throw conflict(`Cannot update container ${container.id}: ${problem}`)
  const document = { ...shown, HostConfig: { ...host, ...changes } } as Json
  checkBody(new DocumentReader(document))
  const { name } = workload.spec
  // A new restart policy must not start a stopped container.
  const rest = isUp(container) ? {} : { stopped: true as const }
  const input = { name, translation: CONTAINERS, document, lock: null, ...rest }
  const { warnings } = await operations.workloads.applyDocument.run(request, input)
  // The client already got the warnings about the other fields when it created the container.
  const known = new Set(checkFields(CONTAINERS.fields, shown).warnings)
  const all = [...warnings.filter(warning => !known.has(warning)), ...limitWarnings(container, changes)]
  return json({ Warnings: all.length === 0 ? null : all })
}

/** Warns that limits are not enforced for host processes. */
const limitWarnings = ({ name, pod }: Container, changes: JsonMap): readonly string[] => {
  const limits = Object.keys(changes).filter(field => field !== 'RestartPolicy')
  if (!hasHostCommands(pod) || limits.length === 0) return []
  return [
    `${limits.join(', ')} counts when a node is chosen, but does not limit ${name}: no container engine runs it`,
  ]
}

/** Clients send zero values for the fields that the user did not set. */
const isSet = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).some(isSet) : Boolean(value)

/** Returns the first error, in Docker's wording where Docker has one, or null if the update is valid. */
const validateUpdate = (host: JsonMap, changes: JsonMap): string | null => {
  const fixed = Object.keys(changes).find(name => !ADJUSTABLE.has(name))
  if (fixed !== undefined)
    return `${fixed} stays as it was created: docker rm, and docker run with the new value`
  const is = (map: JsonMap, name: string): boolean => Number(map[name] ?? 0) > 0
  for (const [changed, existing, text] of CONFLICTS)
    if (is(changes, changed) && is(host, existing)) return `Conflicting options: ${text} has already been set`
  const swap = Number(host.MemorySwap ?? 0)
  if (swap > 0 && Number(changes.Memory ?? 0) > swap && !is(changes, 'MemorySwap'))
    return 'Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time'
  const policy = (changes.RestartPolicy as JsonMap | undefined)?.Name ?? 'no'
  if (host.AutoRemove === true && policy !== 'no')
    return 'Restart policy cannot be updated because AutoRemove is enabled for the container'
  return null
}

const CONFLICTS: readonly (readonly [changed: string, existing: string, text: string])[] = [
  ['NanoCpus', 'CpuPeriod', 'Nano CPUs cannot be updated as CPU Period'],
  ['NanoCpus', 'CpuQuota', 'Nano CPUs cannot be updated as CPU Quota'],
  ['CpuPeriod', 'NanoCpus', 'CPU Period cannot be updated as NanoCPUs'],
  ['CpuQuota', 'NanoCpus', 'CPU Quota cannot be updated as NanoCPUs'],
]
