/** Maps a target and a repository's path to a directory, a node or a server, and connects restic to it. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import type { NodeId } from '../../../scheduler/index.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import { Failure, invalid } from '../../diagnostics/errors.ts'
import type { Transport } from '../../transport/transport.ts'
import { listRepositories, NODES_TARGET, type RepositoryLocation, TARGET_KIND } from '../records.ts'
import { checkDirectory, localBackend, prepareBackend } from './backend.ts'
import type { Connection } from './session.ts'
import { openTunnel, probeDirectory, probeRemote } from './tunnel.ts'
import { type RecordDeps, readTarget } from './vault-keys.ts'

export type LocationDeps = RecordDeps & {
  readonly self: NodeId
  readonly dataDirectory: string
  readonly consensus: Pick<Consensus, 'barrier'>
  readonly transport: Pick<Transport, 'open'>
}

/** Holds the repositories of NODES_TARGET, within the data directory. */
const STORE = 'backups'
const PATH = /^(cluster|volumes\/[a-z0-9][a-z0-9_-]*\/[A-Za-z0-9][\w.:@-]*)$/
const BARRIER_TIMEOUT_MS = 10_000
/** A search asks the known holders first, and at most this many nodes. */
const PROBES_MAX = 32

export const checkPath = (path: string): void => {
  if (!PATH.test(path)) throw invalid(`${JSON.stringify(path)} is not the path of a backup repository`)
}

export const isOnDisk = (url: string | undefined): boolean => url === undefined || url.startsWith('/')

/** Names the repository's record and its cache. */
export const repositoryIdOf = ({ target, node }: RepositoryLocation, path: string): string =>
  createHash('sha256').update(`${target} ${node} ${path}`).digest('hex').slice(0, 24)

/** Returns the directory on this node that has the repositories of a target. */
const rootOf = async (deps: LocationDeps, target: string): Promise<string> => {
  if (target === NODES_TARGET) return deps.dataDirectory
  const { url } = await readTarget(deps, target)
  if (!isOnDisk(url)) throw invalid(`the backup target ${target} is not a directory`)
  await checkDirectory(url)
  return url
}

const directoryIn = (root: string, target: string, path: string): string =>
  join(root, target === NODES_TARGET ? STORE : '', path)

export const findDirectory = async (deps: LocationDeps, target: string, path: string): Promise<string> => {
  checkPath(path)
  if (target !== NODES_TARGET && TARGET_KIND.get(deps.consensus.state(), target) === undefined)
    await deps.consensus.barrier({ timeoutMs: BARRIER_TIMEOUT_MS })
  return directoryIn(await rootOf(deps, target), target, path)
}

export const connect = async (
  deps: LocationDeps,
  { target, node }: RepositoryLocation,
  path: string,
  scratch: string,
): Promise<Connection> => {
  if (node === undefined) return prepareBackend(await readTarget(deps, target), path, scratch)
  if (node === deps.self) {
    const disk = await rootOf(deps, target)
    const directory = directoryIn(disk, target, path)
    return { ...localBackend(directory), disk, directory }
  }
  const holder = deps.consensus.state().nodes.get(node)
  if (holder?.state === 'alive') return openTunnel({ transport: deps.transport, node: holder, target, path })
  throw new Failure('E_BACKUP_FAILED', {
    message: `node ${holder?.name ?? node}, which has these backups, ${holder?.state === 'dead' ? 'is dead' : 'has left'}`,
    try: 'start that node again, or use a backup from another place',
  })
}

/** Implements `Targets.find`. A directory that several nodes mount is listed once. */
export const findLocations = async (
  deps: LocationDeps,
  path: string,
): Promise<readonly RepositoryLocation[]> => {
  checkPath(path)
  const { self, transport } = deps
  const state = deps.consensus.state()
  const holders = new Set(listRepositories(state).flatMap(each => (each.path === path ? each.node : [])))
  const rank = (id: NodeId): number => (id === self ? 0 : holders.has(id) ? 1 : 2)
  const nodes = [...state.nodes.values()]
    .filter(node => node.state === 'alive')
    .sort((a, b) => rank(a.id) - rank(b.id))
    .slice(0, PROBES_MAX)
  const found: RepositoryLocation[] = []
  for (const target of [...TARGET_KIND.list(state).map(({ spec }) => spec.name), NODES_TARGET]) {
    if (!isOnDisk(TARGET_KIND.read(state, target)?.url)) {
      found.push({ target })
      continue
    }
    const probes = nodes.map(node =>
      node.id === self
        ? findDirectory(deps, target, path).then(probeDirectory)
        : probeRemote({ transport, node, target, path }),
    )
    // A known holder that does not respond is listed, so that reading reports the error.
    const digests = await Promise.all(probes.map(probe => probe.catch(() => null)))
    for (const [position, { id }] of nodes.entries()) {
      const digest = digests[position] ?? null
      const isKnown = listRepositories(state).some(
        each => each.target === target && each.node === id && each.path === path,
      )
      if (digest === null ? isKnown : digest !== '' && digests.indexOf(digest) === position)
        found.push({ target, node: id })
    }
  }
  return found
}
