/** What applying a Compose project needs to know of the cluster. A token for one namespace learns less, and still deploys. */
import type { NodeView } from '../../node/dialects/native/schema.ts'
import { isLoopback, type WorkloadSpec } from '../../scheduler/index.ts'
import { parseAddress } from '../client/http.ts'
import type { CommandContext } from '../command.ts'

export type ClusterFacts = {
  /** Those that run images and have not left. Null: the caller may not list nodes. */
  readonly nodes: readonly NodeView[] | null
  /** The node on this machine. Null: there is none, it runs no images, or the caller may not know it. */
  readonly here: string | null
  /** The workloads that the project has already, by name. */
  readonly stored: ReadonlyMap<string, WorkloadSpec>
}

const isOnThisMachine = (address: string): boolean => {
  const parsed = parseAddress(address)
  return parsed.type === 'unix' || isLoopback(parsed.host)
}

export const fetchClusterFacts = async (
  project: string,
  { client, settings }: Pick<CommandContext, 'client' | 'settings'>,
  { isBound }: { readonly isBound: boolean },
): Promise<ClusterFacts> => {
  const [workloads, all, status] = await Promise.all([
    client.workloads(),
    isBound ? null : client.nodes(),
    isBound || !settings.connect.every(isOnThisMachine) ? null : client.status(),
  ])
  const nodes = all?.filter(({ state, runtime }) => state !== 'left' && runtime !== 'process') ?? null
  const own = workloads.filter(({ name }) => name.startsWith(`${project}/`))
  return {
    nodes,
    here: nodes?.find(({ name }) => name === status?.node)?.name ?? null,
    stored: new Map(own.map(({ name, spec }) => [name, spec])),
  }
}
