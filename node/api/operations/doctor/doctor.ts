/** Judges the facts that findings.ts has collected about a node and its cluster. Pure. */
import { type DiskProblem, diskWords, type NodeNetwork } from '../../../../scheduler/index.ts'
import { listed } from '../../requests/names.ts'
import type { CriticalRegion } from '../quorum.ts'
import { abridge, checkMtu, checkReach, type NodeConnectivity } from './connectivity.ts'
import { type Diagnosis, failure, ok, warning } from './diagnosis.ts'
import { checkPolicies, checkReloads, type Enforcement } from './enforcement.ts'

export type Findings = {
  readonly hasQuorum: boolean
  readonly leader: string | null
  /** Names. */
  readonly voters: readonly string[]
  readonly toleratesCount: number
  readonly criticalRegion: CriticalRegion | null
  /** Nodes that have not left. */
  readonly members: number
  /** Names of dead members. */
  readonly dead: readonly string[]
  /** Names of members whose program was stopped, and whose pods are kept for them. */
  readonly stopped: readonly string[]
  /** Living members without the persistent connection that this node should have to them. */
  readonly unconnected: readonly string[]
  /** Of each node's program. */
  readonly protocols: readonly { readonly node: string; readonly protocol: number }[]
  /** Why the disk has failed permanently; null: it works. */
  readonly diskFatal: string | null
  readonly lastWriteMs: number | null
  /** The duration of small synchronous writes, just measured; null: the directory is not writable. */
  readonly sync: { readonly usualMs: number; readonly worstMs: number } | null
  /** Null: unknown. */
  readonly freeDisk: { readonly bytes: number; readonly totalBytes: number } | null
  /** Nodes whose disks can take no more pods, this one among them. */
  readonly diskProblems: readonly { readonly node: string; readonly problem: DiskProblem }[]
  /** Nodes with little space for images, among this one and those that it has asked. */
  readonly lowDisks: readonly {
    readonly node: string
    readonly freeBytes: number
    readonly totalBytes: number
  }[]
  readonly network: {
    /** Of this node; null: a member is too old for services. */
    readonly own: NodeNetwork | null
    /** Living nodes whose pods have no addresses of their own. */
    readonly withoutAddresses: readonly string[]
    /** Sentences. */
    readonly problems: readonly string[]
  }
  readonly enforcement: Enforcement
  /** What keeps web sites from working, as sentences. Null: there are no sites. */
  readonly siteProblems: readonly string[] | null
  readonly loopLagMs: number
  readonly runtime: { readonly isReachable: boolean; readonly text: string }
  readonly dataDirectory: { readonly path: string; readonly mode: number } | null
  /** The advertised addresses, and whether this machine can connect to them. */
  readonly listening: readonly { readonly what: string; readonly address: string; readonly isOpen: boolean }[]
  /** Addresses with the open, unencrypted port of a container engine: `127.0.0.1:2375`. */
  readonly openEngines: readonly string[]
  /** Peers with the same last entry, and whether they have the same state. */
  readonly replicas: readonly { readonly node: string; readonly isSame: boolean }[]
  /** Differences to the peers' clocks. */
  readonly clocks: readonly { readonly node: string; readonly aheadMs: number }[]
  /** How this node and its peers reach all others. */
  readonly views: readonly NodeConnectivity[]
}

const SLOW_WRITE_MS = 100
const BAD_WRITE_MS = 1_000
const SLOW_LOOP_MS = 100
const BAD_LOOP_MS = 1_000
/** Tokens and events use the wall clock. Raft and gossip do not. */
const CLOCK_WARNING_MS = 1_000
const CLOCK_FAILURE_MS = 60_000
const DISK_WARNING_SHARE = 0.1
const DISK_FAILURE_BYTES = 64 * 1024 * 1024
const MEBIBYTE = 1024 * 1024

type Judge = (findings: Findings) => Diagnosis

const judgeQuorum: Judge = ({ hasQuorum, leader, voters, toleratesCount, criticalRegion, members }) => {
  if (!hasQuorum)
    return failure(
      'quorum',
      voters.length === 1
        ? `the only voter, ${listed(voters)}, does not answer: writes wait`
        : `no majority of the ${voters.length} voters (${listed(voters)}) agrees: writes wait`,
      'tutti members, then start the missing voters; if they are lost permanently: tutti recover --dry-run',
    )
  const standing = `${voters.length === 1 ? 'one voter' : `${voters.length} voters`}, leader ${leader ?? 'unknown'}`
  if (members === 2)
    return warning(
      'quorum',
      `${standing}; of two nodes one decides: without it the other runs on, and can change nothing until tutti recover`,
      'add a third node, which makes any one of them dispensable: tutti token create',
    )
  if (toleratesCount === 0)
    return warning('quorum', `${standing}; not one more voter may fail`, 'add a node: tutti token create')
  if (criticalRegion?.others.length === 1)
    return warning(
      'quorum',
      `${standing}; if region ${criticalRegion.name} fails, writes stop until it is back, or until tutti recover in region ${criticalRegion.others[0]}`,
      'add a small node in a third region, and any region may fail: tutti token create',
    )
  return ok('quorum', `${standing}; ${toleratesCount} more may fail`)
}

const judgeVoters: Judge = ({ voters }) =>
  voters.length > 1 && voters.length % 2 === 0
    ? warning(
        'voters',
        `${voters.length} voters tolerate no more failures than ${voters.length - 1}`,
        'add one more node',
      )
    : ok('voters', voters.length === 1 ? 'one voter' : `an odd number of voters (${voters.length})`)

const judgeNodes: Judge = ({ dead, stopped }) =>
  dead.length > 0
    ? warning(
        'nodes',
        `${listed(dead)} ${dead.length === 1 ? 'is' : 'are'} dead`,
        `start ${dead.length === 1 ? 'it' : 'them'} again, or: tutti node rm ${dead[0]}`,
      )
    : ok(
        'nodes',
        stopped.length === 0 ? 'none is dead' : `none is dead; stopped for a restart: ${listed(stopped)}`,
      )

const judgePeers: Judge = ({ unconnected }) =>
  unconnected.length > 0
    ? warning(
        'peers',
        `no connection to ${listed(unconnected)}`,
        'tutti members; check the network and port 7701',
      )
    : ok('peers', 'all live nodes are connected')

const judgeDisk: Judge = ({ diskFatal, lastWriteMs }) => {
  if (diskFatal !== null)
    return failure('disk', `the disk failed: ${diskFatal}`, 'repair the disk, then start the node again')
  if (lastWriteMs === null) return ok('disk', 'nothing was written yet')
  const text = `the last durable write took ${Math.round(lastWriteMs)} ms`
  if (lastWriteMs > BAD_WRITE_MS) return failure('disk', text, 'move the data directory to a faster disk')
  if (lastWriteMs > SLOW_WRITE_MS) return warning('disk', text, 'see what else uses the disk: iostat -x 1')
  return ok('disk', text)
}

/** Measured now, because a node without writes has no other figures. */
const judgeSync: Judge = ({ sync }) => {
  if (sync === null)
    return failure('disk latency', 'nothing can be written to the data directory', 'df -h · ls -ld DIRECTORY')
  const { usualMs, worstMs } = sync
  const text = `a small write is on the disk after ${Math.round(usualMs)} ms (at worst ${Math.round(worstMs)} ms)`
  if (usualMs > BAD_WRITE_MS) return failure('disk latency', text, 'move the data directory to a faster disk')
  if (usualMs > SLOW_WRITE_MS)
    return warning('disk latency', text, 'see what else uses the disk: iostat -x 1')
  return ok('disk latency', text)
}

const judgePorts: Judge = ({ listening }) => {
  const closed = listening.filter(({ isOpen }) => !isOpen)
  if (closed.length > 0)
    return failure(
      'ports',
      `nothing takes connections at ${listed(closed.map(({ what, address }) => `${address} (for ${what})`))}, which others are told`,
      'check --address and --listen, and what filters that port: ss -ltn',
    )
  const open = listening.map(({ what, address }) => `${address} for ${what}`)
  return ok('ports', `open: ${[...open, 'the unix socket for local commands'].join(', ')}`)
}

/** New features are off until every member understands them. */
const judgeProtocols: Judge = ({ protocols }) => {
  const newest = Math.max(...protocols.map(({ protocol }) => protocol))
  const older = protocols.filter(({ protocol }) => protocol < newest)
  if (older.length === 0) return ok('versions', 'all nodes speak the same protocol')
  return warning(
    'versions',
    `${listed(older.map(({ node }) => node))} still ${older.length === 1 ? 'speaks' : 'speak'} protocol ${older[0]?.protocol}, others ${newest}: what is new waits for all`,
    'upgrade them, or remove those that are gone for ever: tutti nodes -o wide',
  )
}

/** A stopped node is unreachable without a network fault. */
const judgePairs: Judge = ({ views, stopped }) =>
  checkReach(
    views.map(view => ({ ...view, sights: view.sights.filter(({ node }) => !stopped.includes(node)) })),
  )

const judgePackets: Judge = ({ views }) => checkMtu(views)

const judgeSpace: Judge = ({ freeDisk }) => {
  if (freeDisk === null) return warning('space', 'the free space is not known', 'df -h')
  const { bytes, totalBytes } = freeDisk
  const text = `${Math.floor(bytes / MEBIBYTE)} MiB free for the data directory`
  if (bytes < DISK_FAILURE_BYTES) return failure('space', text, 'free some space: writes are about to fail')
  if (bytes < totalBytes * DISK_WARNING_SHARE)
    return warning('space', text, 'free some space, or move the data directory')
  return ok('space', text)
}

/** Covers all nodes. */
const judgeRoom: Judge = ({ diskProblems, lowDisks }) => {
  if (diskProblems.length === 0 && lowDisks.length > 0) {
    const each = lowDisks.map(
      ({ node, freeBytes, totalBytes }) =>
        `${node}: the disk for images is ${Math.round(100 - (100 * freeBytes) / totalBytes)} % full, with ${Math.floor(freeBytes / MEBIBYTE)} MiB free`,
    )
    return warning(
      'disks',
      `${abridge(each)}; builds and pulls may fail there`,
      'tutti images; on the node: docker system df',
    )
  }
  if (diskProblems.length === 0) return ok('disks', 'every node has room for more pods')
  const each = diskProblems.map(({ node, problem }) => `${node}: ${diskWords(problem)}`)
  return failure(
    'disks',
    `${abridge(each)}; new pods go elsewhere`,
    `free some space on ${listed(diskProblems.map(({ node }) => node))}: df -h`,
  )
}

const judgeNetwork: Judge = ({ network: { own, withoutAddresses, problems } }) => {
  if (problems.length > 0) return warning('network', abridge(problems), 'tutti services; ss -lntup')
  if (own === null) return ok('network', 'pods have ports of their nodes until all members know services')
  const why = own.reason === undefined ? '' : `: ${own.reason}`
  if (own.pods === 'host-ports') return ok('network', `pods of this node have only ports of it${why}`)
  const who = own.services === 'kernel' ? 'the kernel' : 'this program'
  const others =
    withoutAddresses.length === 0 ? '' : `; only ports of the node on ${listed(withoutAddresses)}`
  return ok('network', `pods have addresses of their own; ${who} forwards to services${why}${others}`)
}

const judgeSites: Judge = ({ siteProblems }) => {
  if (siteProblems === null) return ok('sites', 'there are none')
  if (siteProblems.length === 0) return ok('sites', 'all are answered')
  return warning('sites', abridge(siteProblems), 'tutti sites')
}

const judgeLoop: Judge = ({ loopLagMs }) => {
  const text = `the event loop was late by up to ${Math.round(loopLagMs)} ms`
  if (loopLagMs > BAD_LOOP_MS)
    return failure('event loop', text, 'give the node more CPU: elections may start without need')
  if (loopLagMs > SLOW_LOOP_MS) return warning('event loop', text, 'see what else uses the CPU: top')
  return ok('event loop', text)
}

const judgeRuntime: Judge = ({ runtime }) =>
  runtime.isReachable
    ? ok('runtime', runtime.text)
    : failure('runtime', runtime.text, 'start the container engine; running containers are not touched')

const judgeDirectory: Judge = ({ dataDirectory }) => {
  if (dataDirectory === null)
    return warning('data directory', 'its permissions are not known', 'ls -ld DIRECTORY')
  const { path, mode } = dataDirectory
  const octal = (mode & 0o777).toString(8).padStart(3, '0')
  return (mode & 0o077) === 0
    ? ok('data directory', `${path} is private (${octal})`)
    : failure(
        'data directory',
        `${path} is open to others (${octal}), and holds the node's key`,
        `chmod 700 ${path}`,
      )
}

const judgeEngines: Judge = ({ openEngines }) =>
  openEngines.length > 0
    ? failure(
        'engine port',
        `a container engine takes commands from anybody on ${listed(openEngines)}`,
        'stop the engine from listening on TCP; its unix socket is enough',
      )
    : ok('engine port', 'no container engine is open to the network')

const judgeClocks: Judge = ({ clocks, members }) => {
  const worst = clocks.reduce((max, { aheadMs }) => Math.max(max, Math.abs(aheadMs)), 0)
  const late = clocks.filter(({ aheadMs }) => Math.abs(aheadMs) > CLOCK_WARNING_MS)
  const text = late
    .map(
      ({ node, aheadMs }) =>
        `${node} is ${Math.round(Math.abs(aheadMs))} ms ${aheadMs > 0 ? 'ahead' : 'behind'}`,
    )
    .join(', ')
  if (worst > CLOCK_FAILURE_MS) return failure('clock', text, 'set the clocks: timedatectl set-ntp true')
  if (late.length > 0) return warning('clock', text, 'set the clocks: timedatectl set-ntp true')
  if (clocks.length > 0)
    return ok('clock', `agrees with ${clocks.length === 1 ? 'one other node' : `${clocks.length} nodes`}`)
  return ok(
    'clock',
    members > 1 ? 'not compared: no other node answered in time' : 'no other node to compare with',
  )
}

const judgeReplicas: Judge = ({ replicas }) => {
  const others = replicas.filter(({ isSame }) => !isSame).map(({ node }) => node)
  if (others.length > 0)
    return failure(
      'replica',
      `${listed(others)} ${others.length === 1 ? 'has' : 'have'} another state than this node after the same entry`,
      'compare all nodes with tutti doctor; whoever differs from the most of them must join anew',
    )
  if (replicas.length === 0) return ok('replica', 'no other node is at the same entry just now')
  return ok(
    'replica',
    `the same state as ${replicas.length === 1 ? 'one other node' : `${replicas.length} nodes`}`,
  )
}

const JUDGES: readonly Judge[] = [
  judgeQuorum,
  judgeVoters,
  judgeNodes,
  judgePeers,
  judgePairs,
  judgePackets,
  judgeProtocols,
  judgeDisk,
  judgeSync,
  judgeSpace,
  judgeRoom,
  judgeNetwork,
  ({ enforcement }) => checkReloads(enforcement),
  ({ enforcement }) => checkPolicies(enforcement),
  judgeSites,
  judgeLoop,
  judgeRuntime,
  judgeDirectory,
  judgePorts,
  judgeEngines,
  judgeClocks,
  judgeReplicas,
]

export const diagnose = (findings: Findings): readonly Diagnosis[] => JUDGES.map(judge => judge(findings))
