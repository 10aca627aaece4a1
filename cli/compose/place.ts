/**
 * Pins Compose services to nodes by adding constraints. A service that writes to a host path stays on the node with its
 * data, regardless of where the CLI runs. In a cluster without per-pod IP addresses, services that resolve each other
 * by name are co-located on one node.
 */

import { Failure } from '../../node/diagnostics/errors.ts'
import { parseWorkload } from '../../node/dialects/native/workload-file.ts'
import { MOUNTED_SOCKET } from '../../node/files/paths.ts'
import { enforcesInternal, isInternalOnly, type WorkloadSpec } from '../../scheduler/index.ts'
import type { Client } from '../client/client.ts'
import { openOnEveryNode } from '../run/publish.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import { fetchHostPaths, hostPathsConfig } from './host-paths.ts'
import { chooseNode, doNamesReachAllNodes } from './probe.ts'
import type { ComposeProject } from './read-compose.ts'
import { doPathsOverlap, type FormWorkload, mountsIn } from './workload-form.ts'

export type PlacementClient = Pick<Client, 'apply' | 'config' | 'pods'>

type Nodes = readonly string[]
type Inputs = {
  readonly project: ComposeProject
  readonly facts: ClusterFacts
  readonly client: PlacementClient
}

/**
 * System paths exist on every machine and hold no service data, although Compose files often mount them without `:ro`.
 */
const SYSTEM_PATH =
  /^\/(?:dev|proc|sys|run|var\/run|lib\/modules|etc\/(?:localtime|timezone|machine-id))(?:\/|$)|\.sock$/
const GPU_LABEL = 'gpu'

const hostMountsOf = (workload: FormWorkload) =>
  mountsIn(workload).flatMap(({ hostPath, readOnly }) =>
    hostPath === undefined || hostPath === MOUNTED_SOCKET
      ? []
      : [{ path: hostPath, isReadOnly: readOnly === true }],
  )

const dataPathsOf = (workload: FormWorkload): readonly string[] =>
  hostMountsOf(workload).flatMap(({ path, isReadOnly }) => (isReadOnly || SYSTEM_PATH.test(path) ? [] : path))

const constraintsOf = ({ place }: FormWorkload): readonly string[] => place?.constraints ?? []

/** Whether the CLI may choose the node: the workload has no constraints of its own, and is not global. */
const isPinnable = (workload: FormWorkload): boolean =>
  constraintsOf(workload).length === 0 && workload.kind !== 'global'

const withConstraint = <Workload extends FormWorkload>(workload: Workload, constraint: string): Workload => ({
  ...workload,
  place: { ...workload.place, constraints: [...constraintsOf(workload), constraint] },
})

/**
 * Disables rebalancing for single-replica services. Docker never moves a running container, and a move would close its
 * connections and lose the data outside its volumes.
 */
const withoutRebalancing = <Workload extends FormWorkload>(workload: Workload): Workload =>
  workload.kind === undefined && Number(workload.count ?? 1) === 1
    ? { ...workload, place: { ...workload.place, rebalance: false } }
    : workload

export const pinnedNodesOf = (spec: WorkloadSpec | undefined): Nodes =>
  (spec?.place.constraints ?? []).flatMap(({ attribute, operator, values }) =>
    attribute === 'node.name' && (operator === '==' || operator === 'in') ? values : [],
  )

/**
 * Returns the project with placement constraints, warnings, and the config that records the nodes of host paths. Throws
 * E_PLACEMENT.
 */
export const placeProject = async (
  project: ComposeProject,
  facts: ClusterFacts,
  client: PlacementClient,
): Promise<ComposeProject> => {
  const gpus = placeGpus(project, facts)
  const inputs = { project: { ...project, workloads: gpus.workloads }, facts, client }
  const { pins, paths } = await pinToHostPaths(inputs)
  const notes = [...pins].map(([name, nodes]) => {
    const own = project.workloads.filter(workload => workload.name === name).flatMap(hostMountsOf)
    return `${name} runs on node ${nodes.join(' and ')}: it mounts ${own.map(({ path }) => path).join(', ')} there`
  })
  const named = project.workloads.filter(
    workload => isPinnable(workload) && (workload.pod.networks as readonly unknown[] | undefined)?.length,
  )
  const mustShare = named.length > 1 && !(await doNamesReachAllNodes(project.name, facts, client))
  const shared = mustShare ? await findSharedNode(named, pins, inputs) : null
  if (shared !== null) {
    for (const { name } of named) if (!pins.has(name)) pins.set(name, [shared])
    notes.push(`${project.name} runs on node ${shared}: services find each other by name on one node`)
    const apart = project.workloads.filter(each =>
      pins.has(each.name)
        ? !pins.get(each.name)?.includes(shared)
        : !isPinnable(each) && each.kind !== 'global',
    )
    if (apart.length > 0)
      notes.push(
        `${apart.map(({ name }) => name).join(', ')}: has constraints of its own, and is found by name only on ${shared}`,
      )
  }
  return {
    ...project,
    workloads: gpus.workloads.map(each => {
      const workload = withoutRebalancing(each)
      const nodes = pins.get(workload.name)
      if (nodes === undefined) return workload
      return withConstraint(workload, `node.name${nodes.length === 1 ? '==' : ' in '}${nodes.join(',')}`)
    }),
    configs: [...project.configs, ...(paths.size === 0 ? [] : [hostPathsConfig(project.name, paths)])],
    warnings: [...project.warnings, ...gpus.notes, ...notes],
  }
}

/**
 * Throws E_PLACEMENT if no node can isolate a service's internal network. Runs before any write, because the scheduler
 * would otherwise stop the service's pods and be unable to place new ones.
 */
export const checkInternalNetworks = ({ workloads }: ComposeProject, { nodes }: ClusterFacts): void => {
  const names = workloads.flatMap(({ at: _at, ...workload }) => {
    const parsed = isInternalOnly(workload.networks) ? parseWorkload(openOnEveryNode(workload)) : null
    return parsed?.ok && nodes?.every(node => !enforcesInternal(node, parsed.spec)) ? workload.name : []
  })
  if (names.length === 0) return
  throw new Failure('E_PLACEMENT', {
    message: `no node can keep ${names.join(', ')} in an internal network; nothing was changed`,
    why: 'this requires a node that runs as root, with nft and pod addresses; or, for a service without ports, a node without pod addresses',
    try: 'tutti doctor    or remove internal: true to run without that isolation',
  })
}

/**
 * Constrains services that request GPUs to nodes with the `gpu` label. Nodes do not report GPUs, so operators must
 * label them. If no node has the label, the constraint is soft (`~`).
 */
const placeGpus = ({ workloads }: ComposeProject, { nodes }: ClusterFacts) => {
  const users = workloads.filter(
    workload =>
      constraintsOf(workload).length === 0 &&
      workload.pod.containers.some(({ dockerOptions }) => dockerOptions?.DeviceRequests !== undefined),
  )
  if (users.length === 0) return { workloads, notes: [] }
  const isLabelled = nodes?.some(({ labels }) => Object.hasOwn(labels, GPU_LABEL)) === true
  const constraint = `exists ${GPU_LABEL}${isLabelled ? '' : ' ~'}`
  return {
    workloads: workloads.map(workload =>
      users.includes(workload) ? withConstraint(workload, constraint) : workload,
    ),
    notes: (isLabelled || nodes?.length === 1 ? [] : users).map(
      ({ name }) =>
        `${name} needs a GPU, and may get a node without one: give nodes with GPUs the label ${GPU_LABEL}`,
    ),
  }
}

/**
 * Returns the nodes on which the deployed service mounts any of its host paths. Empty if it mounts none of them yet.
 */
const findCurrentNodes = async (workload: FormWorkload, { facts, client }: Inputs): Promise<Nodes> => {
  const stored = facts.stored.get(workload.name)
  const paths = new Set(hostMountsOf(workload).map(({ path }) => path))
  const mounts = stored?.pod.containers.flatMap(({ mounts = [] }) => mounts) ?? []
  if (!mounts.some(({ source }) => 'hostPath' in source && paths.has(source.hostPath))) return []
  const pinned = pinnedNodesOf(stored)
  if (pinned.length > 0) return pinned
  // Earlier Tutti versions did not pin a service that was applied from another machine, so check where its pods run
  // or last ran.
  const live = await client.pods({ workload: workload.name })
  const pods = live.some(({ node }) => node !== null)
    ? live
    : (await client.pods({ workload: workload.name, all: true })).toSorted((a, b) => a.ageMs - b.ageMs)
  const bySlot = Map.groupBy(
    pods.filter(({ node }) => node !== null),
    ({ slot }) => slot,
  )
  return [...new Set([...bySlot.values()].flatMap(([pod]) => pod?.node ?? []))].sort()
}

/**
 * Returns `pins`, the nodes for each workload, and `paths`, the nodes for each writable host path that the project has
 * or had.
 */
const pinToHostPaths = async (inputs: Inputs) => {
  const { project, facts, client } = inputs
  const pins = new Map<string, Nodes>()
  const users = project.workloads.filter(each => each.kind !== 'global' && hostMountsOf(each).length > 0)
  const written = users.flatMap(dataPathsOf)
  const paths =
    written.length === 0 ? new Map<string, Nodes>() : await fetchHostPaths(project.name, facts, client)
  const recordPaths = (workload: FormWorkload, nodes: Nodes): void => {
    for (const path of dataPathsOf(workload)) paths.set(path, nodes)
  }
  const unplaced: FormWorkload[] = []
  for (const workload of users) {
    const own = constraintsOf(workload).flatMap(text => /^node\.(name|id)==(.*)/.exec(text) ?? [])
    if (own[1] === 'name') recordPaths(workload, own.slice(2, 3))
    if (own.length > 0) continue
    const usesData = hostMountsOf(workload).some(({ path }) =>
      written.some(data => doPathsOverlap(data, path)),
    )
    if (!usesData) {
      // Read-only paths may exist on every node. Pin the service only to a node that is known to have them: its
      // current node, or the CLI's.
      if (!isPinnable(workload)) continue
      const wasPinned = pinnedNodesOf(facts.stored.get(workload.name)).length > 0
      const current = wasPinned || facts.here !== null ? await findCurrentNodes(workload, inputs) : []
      const nodes = current.length > 0 || facts.here === null ? current : [facts.here]
      if (nodes.length > 0) pins.set(workload.name, nodes)
      continue
    }
    const current = await findCurrentNodes(workload, inputs)
    if (current.length === 0) unplaced.push(workload)
    else {
      pins.set(workload.name, current)
      recordPaths(workload, current)
    }
  }
  for (const workload of unplaced) {
    const mounts = hostMountsOf(workload)
    const known = [...paths].find(([data]) => mounts.some(({ path }) => doPathsOverlap(data, path)))?.[1]
    const nodes = known ?? [await chooseNodeForData(workload, pins, inputs)]
    pins.set(workload.name, nodes)
    recordPaths(workload, nodes)
  }
  return { pins, paths }
}

const chooseNodeForData = async (
  workload: FormWorkload,
  pins: ReadonlyMap<string, Nodes>,
  { project, facts, client }: Inputs,
): Promise<string> => {
  if (facts.here !== null && isPinnable(workload)) return facts.here
  // Prefer a node that the project already uses, because its services often share volumes or must be co-located.
  const [preferred = null] = [
    ...(facts.here === null ? [] : [facts.here]),
    ...pinnedNodesOf(facts.stored.get(workload.name)),
    ...[...pins.values()].flat(),
    ...[...facts.stored.values()].flatMap(pinnedNodesOf),
  ]
  const node = await chooseNode([workload], { project: project.name, preferred, facts }, client)
  if (node !== null) return node
  throw new Failure('E_PLACEMENT', {
    message: `no node can be chosen for the host paths of ${workload.name}; nothing was changed`,
    why: 'a service stays on the node that has its data, and no node can run it now',
    try: 'name the node in the file: deploy.placement.constraints: [node.hostname == NAME]',
  })
}

/**
 * Chooses the node on which to co-locate the services. Returns null if no node can run them now; the scheduler then
 * reports why.
 */
const findSharedNode = async (
  named: readonly FormWorkload[],
  pins: ReadonlyMap<string, Nodes>,
  { project, facts, client }: Inputs,
): Promise<string | null> => {
  const isMember = (node: string): boolean => facts.nodes?.some(({ name }) => name === node) ?? true
  const current =
    named.flatMap(({ name }) => pins.get(name) ?? [])[0] ??
    named.flatMap(({ name }) => pinnedNodesOf(facts.stored.get(name))).find(isMember) ??
    [...facts.stored.values()].flatMap(pinnedNodesOf).find(isMember)
  if (current !== undefined) return current
  const group = project.workloads.filter(({ name }) => named.some(other => other.name === name))
  return chooseNode(group, { project: project.name, preferred: null, facts }, client)
}
