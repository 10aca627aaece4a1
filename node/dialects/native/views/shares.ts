/** The view of a tenant's share of the cluster. */
import { DEFAULT_TENANT } from '../../../../scheduler/index.ts'
import type { TenantShare } from '../../../api/operations/shares.ts'
import type { ShareView } from '../schema/shares.ts'

const NAMED_MAX = 5

const rounded = (share: number): number => Math.round(share * 10_000) / 10_000

export const shareView = ({ tenant, part, settings, total, reservedOn }: TenantShare): ShareView => {
  const { name, weight } = tenant
  const { used, by, weights, share } = part
  const cpu = total.cpuMillis > 0 ? used.cpuMillis / total.cpuMillis : 0
  const memory = total.memoryBytes > 0 ? used.memoryBytes / total.memoryBytes : 0
  const nodes = reservedOn.length > NAMED_MAX ? `${reservedOn.length} nodes` : reservedOn.join(', ')
  const reserved = nodes === '' ? '' : `, with reserved capacity on ${nodes}`
  const why = `${by === 'weight' ? `weight ${weight} of ${weights}` : `its ${by}`}${reserved}`
  return {
    tenant: name,
    share: rounded(Math.max(cpu, memory)),
    fairShare: rounded(share),
    reason: name === DEFAULT_TENANT ? `${why}, for all namespaces without settings` : why,
    used,
    weight,
    guarantee: settings?.guarantee ?? null,
    limit: settings?.limit ?? null,
  }
}
