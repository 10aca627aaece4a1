/** Keeps space free for a build: before it, while it runs, and after it has found the disk full. */
import type { Node } from '../../../../../scheduler/index.ts'
import { fetchImageDisk } from '../../../../api/operations/images/disks.ts'
import { imagesIn } from '../../../../api/operations/images/engines.ts'
import { CLUSTER_VIEWER } from '../../../../api/operations/operation.ts'
import { checkCaller } from '../../../../api/requests/access.ts'
import { json, type Reply } from '../../../../api/requests/reply.ts'
import { imageNamed, namedImages } from '../../../../images/names.ts'
import { repositoryOf } from '../../../../runtime/images/name.ts'
import type { Act, DockerDeps } from '../../deps.ts'
import { askAll } from '../engines.ts'
import type { BuildLine } from './output.ts'
import type { FullDisk } from './schema.ts'

/** Each takes a round trip before the build starts. */
const ASKED_MAX = 8
const WATCH_MS = 2_000
const NO_SPACE =
  /no space left on device|ENOSPC|disk quota exceeded|not enough free space|enough free space in/i
/** Twice the builds that the command line keeps, with a name for each of two platforms. */
const NAMES_MAX = 66

/** For other nodes, which ask on behalf of any caller. */
export const describeDisk: Act<[], Reply> = async ({ images }, { caller, isForwarded }) => {
  if (!isForwarded) checkCaller(caller, 'read the free space of a node', CLUSTER_VIEWER)
  return json((await images?.measureDisk?.()) ?? null)
}

/** The first of the nodes that has space, because it has the cache of the last build. Else the one with the most space. */
export const chooseBySpace: Act<[readonly [Node, ...Node[]]], Node> = async (deps, request, nodes) => {
  const [first] = nodes
  if (nodes.length === 1) return first
  let best = { node: first, freeBytes: -1 }
  for (const node of nodes.filter(({ diskProblem }) => diskProblem === undefined).slice(0, ASKED_MAX)) {
    if (node.id === deps.node.id) await deps.images?.makeRoom?.({ isFull: false })
    const disk = await fetchImageDisk(deps, request, node)
    if (disk === null || !disk.isLow) return node
    if (disk.freeBytes > best.freeBytes) best = { node, freeBytes: disk.freeBytes }
  }
  return best.node
}

export type SpaceWatch = {
  /** To be called with each line. `trace`: BuildKit's part of it, with the output of the steps. */
  see(line: BuildLine, trace: Buffer | null): void
  /** For a build that has failed. Null: not for lack of space. */
  judgeFailure(): Promise<FullDisk | null>
  stop(): void
}

/** The last image of one of the `names` tells how large the next will be. */
export const watchSpace = async (
  { images, gateway, clock, node }: DockerDeps,
  names: readonly string[],
): Promise<SpaceWatch> => {
  const last = names.map(name => imageNamed(gateway.state(), name)).find(named => named !== null)
  const imageBytes = (last && (await images?.find(last.name, last.id)))?.bytes ?? 0
  await images?.makeRoom?.({ isFull: false, imageBytes })
  let hasEvicted = false
  let hasNoSpace = false
  let isOver = false
  const check = async (): Promise<void> => {
    if (await images?.makeRoom?.({ isFull: false })) hasEvicted = true
    if (!isOver) cancel = clock.after(WATCH_MS, () => void check())
  }
  let cancel = clock.after(WATCH_MS, () => void check())
  return {
    see({ error = '', stream = '' }, trace) {
      hasNoSpace ||= NO_SPACE.test(`${error}${stream}${trace?.toString('latin1') ?? ''}`)
    },
    async judgeFailure() {
      if (!hasNoSpace) return null
      const hasMadeRoom = (await images?.makeRoom?.({ isFull: true, imageBytes })) ?? false
      return { node: node.name, hasEvicted: hasEvicted || hasMadeRoom }
    },
    stop() {
      isOver = true
      cancel()
    },
  }
}

/** Nodes evict builds without a write to the log, so the names of those that no node has any more are removed here. */
export const forgetEvicted: Act<[names: readonly string[]], void> = async (deps, request, names) => {
  const state = deps.gateway.state()
  const repositories = new Set(names.map(repositoryOf))
  const known = namedImages(state).filter(
    ({ name, digest }) => digest === null && repositories.has(repositoryOf(name)),
  )
  if (known.length <= NAMES_MAX) return
  const answers = await askAll(deps, request, { method: 'GET', path: '/images/json' })
  const held = new Set(answers.flatMap(imagesIn).map(({ Id }) => Id))
  const hasAnswered = (id: Node['id']): boolean =>
    answers.some(({ node }) => node.id === id) || (state.nodes.get(id)?.state ?? 'left') === 'left'
  const gone = known.filter(({ id, keepers }) => !held.has(id) && keepers.every(hasAnswered))
  await deps.operations.images.forget.run(
    request,
    gone.map(({ name }) => name),
  )
}
