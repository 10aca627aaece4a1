/** Nodes as `docker node ls` and `docker node inspect` show them. Pure. */
import type { Node, State } from '../../../../../scheduler/index.ts'
import type { ViewInput } from '../../../../api/operations/view-input.ts'
import { invalid, notFound } from '../../../../diagnostics/errors.ts'

export type Availability = 'active' | 'pause' | 'drain'

export const availabilityOf = ({
  schedulable,
  cordoned,
}: Pick<Node, 'schedulable' | 'cordoned'>): Availability =>
  schedulable ? (cordoned ? 'pause' : 'active') : 'drain'

/** Raft voters appear as managers. Tutti has no node roles, but Docker clients expect managers to form the quorum. */
export const roleOf = (
  { status }: Pick<ViewInput, 'status'>,
  { id }: Pick<Node, 'id'>,
): 'manager' | 'worker' => (status.voters.includes(id) ? 'manager' : 'worker')

export const memberNodes = ({ nodes }: State): readonly Node[] =>
  [...nodes.values()].filter(node => node.state !== 'left')

/** Finds a node by name, ID or ID prefix. */
export const findNode = (state: State, text: string): Node => {
  const nodes = memberNodes(state)
  const exact = nodes.find(({ id, name }) => id === text || name === text)
  const [found, ...others] = exact === undefined ? nodes.filter(({ id }) => id.startsWith(text)) : [exact]
  if (found === undefined) throw notFound(`node ${text} not found`)
  if (others.length === 0) return found
  throw invalid(`node ${text} is ambiguous (${others.length + 1} matches found)`)
}

const NANOCPUS_PER_MILLI = 1_000_000

export const swarmNodeOf = ({ status }: Pick<ViewInput, 'status'>, node: Node) => {
  const role = roleOf({ status }, node)
  const isAlive = node.state === 'alive'
  const time = new Date(node.stateChangedAtMs).toISOString()
  return {
    ID: node.id,
    Version: { Index: node.modifiedIndex },
    CreatedAt: time,
    UpdatedAt: time,
    Spec: {
      Labels: node.labels,
      Role: role,
      Availability: availabilityOf(node),
    },
    Description: {
      Hostname: node.name,
      Platform: {
        Architecture: node.attributes?.['node.arch'] ?? '',
        OS: node.attributes?.['node.os'] ?? 'linux',
      },
      Resources: {
        NanoCPUs: node.capacity.cpuMillis * NANOCPUS_PER_MILLI,
        MemoryBytes: node.capacity.memoryBytes,
      },
      Engine: { EngineVersion: node.version },
    },
    Status: { State: isAlive ? 'ready' : 'down', Addr: node.address },
    ...(role === 'manager'
      ? {
          ManagerStatus: {
            Leader: status.leader === node.id,
            Reachability: isAlive ? 'reachable' : 'unreachable',
            Addr: node.peerAddress,
          },
        }
      : {}),
  }
}
