/**
 * The placement filters, in evaluation order: fixed node properties first, capacity last. Each filter also describes
 * why it rejects a node, and how to fix that.
 */
import type { Node, Taint } from '../model/node.ts'
import type { Phrase } from '../primitives/phrases.ts'
import { canRun, lacksPermission, runtimeNeeds } from '../rules/nodes/match.ts'
import { formatTaint, repellingTaint } from '../rules/nodes/taints.ts'
import { enforcesInternal, isInternalOnly, podNetworks } from '../rules/workloads/pod-networks.ts'
import { affinityChecks } from './affinity.ts'
import type { Check, Filter } from './check.ts'
import type { NodeColumns } from './columns.ts'
import { alternativeChecks, constraintChecks, regionChecks } from './constraints.ts'
import { hasDynamicPorts, publishedFixedPort, takenFixedPort } from './ports.ts'
import type { PlacementRequest } from './request.ts'
import { resourceChecks } from './resources.ts'
import { standbyChecks } from './standby.ts'

const nodeCheck = (
  columns: NodeColumns,
  fits: (node: Node) => boolean,
  phrase: Phrase,
  remedy: string,
): readonly Check[] => [
  { isStatic: true, fits: row => fits(columns.nodes[row]!), phrase: () => phrase, remedy },
]

const aliveFilter: Filter = (_request, columns) =>
  nodeCheck(columns, node => node.state === 'alive', ['is dead', 'are dead'], 'bring the dead nodes back')

const stoppedFilter: Filter = (_request, columns) =>
  nodeCheck(
    columns,
    node => node.stopped === undefined,
    ['is stopped', 'are stopped'],
    'start the stopped node again',
  )

const stalledFilter: Filter = (_request, columns) =>
  nodeCheck(
    columns,
    node => node.stalled === undefined,
    ['is stalled', 'are stalled'],
    'wait until the daemon of the stalled node responds again',
  )

const diskFilter: Filter = (_request, columns) =>
  nodeCheck(
    columns,
    node => node.diskProblem === undefined,
    ['has a full or failed disk', 'have a full or failed disk'],
    'free some space on the full disks (tutti nodes)',
  )

const schedulableFilter: Filter = (_request, columns) =>
  nodeCheck(columns, node => node.schedulable, ['is drained', 'are drained'], 'activate a drained node')

/** Global workloads ignore cordons, as Kubernetes DaemonSets do. So does a pod that reuses existing containers. */
const cordonFilter: Filter = ({ workload, resumes }, columns) =>
  workload.spec.kind === 'global' || resumes
    ? []
    : nodeCheck(columns, node => node.cordoned !== true, ['is cordoned', 'are cordoned'], 'uncordon a node')

const taintFilter: Filter = ({ workload, resumes }, columns) => {
  const effects: readonly Taint['effect'][] = resumes ? ['no-execute'] : ['no-schedule', 'no-execute']
  const taintOf = (row: number) => repellingTaint(columns.nodes[row]!, workload.spec.place, effects)
  return [
    {
      isStatic: true,
      fits: row => taintOf(row) === undefined,
      phrase: rows => {
        const text = formatTaint(taintOf(rows[0]!)!)
        return [`has the taint ${text}`, `have taints such as ${text}`]
      },
      remedy: 'tolerate the taint in place.tolerations, or remove it from a node',
    },
  ]
}

const runtimeFilter: Filter = ({ workload }, columns) => {
  const needs = runtimeNeeds(workload.spec.pod)
  const phrase: Phrase =
    needs.images && needs.commands
      ? ['cannot run images and commands in one pod', 'cannot run images and commands in one pod']
      : needs.images
        ? ['cannot run images', 'cannot run images']
        : ['cannot run commands without an image', 'cannot run commands without an image']
  const remedy = needs.images
    ? needs.commands
      ? 'give every container an image, or none'
      : 'start a node with the docker runtime'
    : 'start a node without --runtime docker, or give an image'
  const permission = nodeCheck(
    columns,
    node => !lacksPermission(node, needs),
    ['runs commands only for users with host access', 'run commands only for users with host access'],
    'apply the workload with the permission host-mounts',
  )
  return [
    ...(needs.images ? [] : permission),
    ...nodeCheck(columns, node => canRun(node, needs), phrase, remedy),
  ]
}

const internalNetworkFilter: Filter = ({ workload }, columns) =>
  isInternalOnly(podNetworks(workload.spec))
    ? nodeCheck(
        columns,
        node => enforcesInternal(node, workload.spec),
        ['cannot enforce an internal network', 'cannot enforce an internal network'],
        'start a node as root, with nft and addresses for pods',
      )
    : []

const fixedPortsFilter: Filter = ({ declared }, columns) => {
  if (!declared.some(({ port }) => port.host !== null)) return []
  const checkOf = (held: 'taken' | 'blocked', by: string, remedy: string): Check => ({
    isStatic: false,
    fits: row => takenFixedPort(columns, row, { declared, held }) === null,
    phrase: rows => {
      const key = takenFixedPort(columns, rows[0]!, { declared, held })
      return [`has port ${key} taken${by}`, `have port ${key} taken${by}`]
    },
    remedy,
  })
  const published = publishedFixedPort(columns, declared)
  const text = `port ${published?.port} taken by service ${published?.service}`
  return [
    {
      isStatic: true,
      fits: () => published === null,
      phrase: () => [`has ${text}`, `have ${text}`],
      remedy: 'let the scheduler choose the host port, or give the service another port',
    },
    checkOf('taken', '', 'free the host port on a node, or let the scheduler choose one'),
    checkOf(
      'blocked',
      ' by another program',
      'stop the process that holds the host port, or let the scheduler choose one',
    ),
  ]
}

const dynamicPortsFilter: Filter = ({ declared }, columns) => {
  const needed = declared.filter(({ port }) => port.host === null).length
  if (needed === 0) return []
  return [
    {
      isStatic: false,
      fits: row => hasDynamicPorts(columns, row, declared),
      phrase: () => ['has too few ports left in its range', 'have too few ports left in their range'],
      remedy: 'start nodes with a larger port range',
    },
  ]
}

const maxPerNodeFilter: Filter = ({ workload, liveCount }) => {
  const { kind, name, place } = workload.spec
  const limit = place.maxPerNode
  if (limit === null || kind === 'global') return []
  return [
    {
      isStatic: false,
      fits: row => liveCount[row]! < limit,
      phrase: () => [
        `runs ${limit} of at most ${limit} pods of ${name}`,
        `run ${limit} of at most ${limit} pods of ${name}`,
      ],
      remedy: 'raise place.maxPerNode, or add nodes',
    },
  ]
}

export const FILTERS: readonly Filter[] = [
  aliveFilter,
  stoppedFilter,
  stalledFilter,
  schedulableFilter,
  cordonFilter,
  taintFilter,
  diskFilter,
  runtimeFilter,
  internalNetworkFilter,
  constraintChecks,
  alternativeChecks,
  regionChecks,
  maxPerNodeFilter,
  affinityChecks,
  fixedPortsFilter,
  dynamicPortsFilter,
  resourceChecks,
  standbyChecks,
]

export const buildChecks = (request: PlacementRequest, columns: NodeColumns): readonly Check[] =>
  FILTERS.flatMap(filter => filter(request, columns))
