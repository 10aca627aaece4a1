/** Frees disk space for a build: before it starts, while it runs, and after it fails on a full disk. */
import type { Node } from '../../../../../scheduler/index.ts'
import { fetchImageDisk } from '../../../../api/operations/images/disks.ts'
import { imagesIn } from '../../../../api/operations/images/engines.ts'
import { CLUSTER_VIEWER } from '../../../../api/operations/operation.ts'
import { checkCaller } from '../../../../api/requests/access.ts'
import { json, type Reply } from '../../../../api/requests/reply.ts'
import { imageNamed, namedImages } from '../../../../images/names.ts'
import { repositoryOf } from '../../../../runtime/images/name.ts'
import { queryAll } from '../../engine/query.ts'
import type { Act, DockerDeps } from '../../protocol/deps.ts'
import type { BuildLine } from './output.ts'
import type { FullDisk } from './schema.ts'

/** Limits the nodes to query, because each query adds a round trip before the build starts. */
const QUERIED_MAX = 8
const WATCH_MS = 2_000
const NO_SPACE =
  /no space left on device|ENOSPC|disk quota exceeded|not enough free space|enough free space in/i
/**
 * Stale names are cleaned up only above this count: twice the builds that the CLI retains, with a name for each of two
 * platforms.
 */
const NAMES_MAX = 66

/**
 * Reports the free disk space. A forwarded request needs no permission, because nodes send it on behalf of any caller.
 */
export const describeDisk: Act<[], Reply> = async ({ images }, { caller, isForwarded }) => {
  if (!isForwarded) checkCaller(caller, 'read the free space of a node', CLUSTER_VIEWER)
  return json((await images?.measureDisk?.()) ?? null)
}

/**
 * Returns the first node with enough disk space, which likely has the last build's cache. Otherwise returns the node
 * with the most space.
 */
export const chooseBySpace: Act<[readonly [Node, ...Node[]]], Node> = async (deps, request, nodes) => {
  const [first] = nodes
  if (nodes.length === 1) return first
  let best = { node: first, freeBytes: -1 }
  for (const node of nodes.filter(({ diskProblem }) => diskProblem === undefined).slice(0, QUERIED_MAX)) {
    if (node.id === deps.node.id) await deps.images?.freeSpace?.({ isFull: false })
    const disk = await fetchImageDisk(deps, request, node)
    if (disk === null || !disk.isLow) return node
    if (disk.freeBytes > best.freeBytes) best = { node, freeBytes: disk.freeBytes }
  }
  return best.node
}

export type SpaceWatch = {
  /** Call this with each output line. `trace` is the line's BuildKit message, which has the output of the steps. */
  see(line: BuildLine, trace: Buffer | null): void
  /** Call this after a failed build. Frees space if the disk was full, and returns null otherwise. */
  checkFailure(): Promise<FullDisk | null>
  stop(): void
}

/** Monitors disk space during a build. The previous image with one of the `names` estimates the new image's size. */
export const watchSpace = async (
  { images, gateway, clock, node }: DockerDeps,
  names: readonly string[],
): Promise<SpaceWatch> => {
  const last = names.map(name => imageNamed(gateway.state(), name)).find(named => named !== null)
  const imageBytes = (last && (await images?.find(last.name, last.id)))?.bytes ?? 0
  await images?.freeSpace?.({ isFull: false, imageBytes })
  let hasEvicted = false
  let hasNoSpace = false
  let isStopped = false
  const check = async (): Promise<void> => {
    if (await images?.freeSpace?.({ isFull: false })) hasEvicted = true
    if (!isStopped) cancel = clock.after(WATCH_MS, () => void check())
  }
  let cancel = clock.after(WATCH_MS, () => void check())
  return {
    see({ error = '', stream = '' }, trace) {
      hasNoSpace ||= NO_SPACE.test(`${error}${stream}${trace?.toString('latin1') ?? ''}`)
    },
    async checkFailure() {
      if (!hasNoSpace) return null
      const hasFreed = (await images?.freeSpace?.({ isFull: true, imageBytes })) ?? false
      return { node: node.name, hasEvicted: hasEvicted || hasFreed }
    },
    stop() {
      isStopped = true
      cancel()
    },
  }
}

/**
 * Removes the names of built images that no node has any more. Nodes evict images without writing to the Raft log, so
 * the names remain.
 */
export const pruneEvicted: Act<[names: readonly string[]], void> = async (deps, request, names) => {
  const state = deps.gateway.state()
  const repositories = new Set(names.map(repositoryOf))
  const known = namedImages(state).filter(
    ({ name, digest }) => digest === null && repositories.has(repositoryOf(name)),
  )
  if (known.length <= NAMES_MAX) return
  const replies = await queryAll(deps, request, { method: 'GET', path: '/images/json' })
  const held = new Set(replies.flatMap(imagesIn).map(({ Id }) => Id))
  const hasReplied = (id: Node['id']): boolean =>
    replies.some(({ node }) => node.id === id) || (state.nodes.get(id)?.state ?? 'left') === 'left'
  const gone = known.filter(({ id, keepers }) => !held.has(id) && keepers.every(hasReplied))
  const goneNames = gone.map(({ name }) => name)
  await deps.operations.images.forget.run(request, goneNames)
}
