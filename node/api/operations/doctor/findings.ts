/** Collects the facts that the doctor needs: replica, disk, ports, engine and peers. Every check has a deadline. */
import { protocolOf, type State } from '../../../../scheduler/index.ts'
import type { Clock } from '../../../async/clock.ts'
import { messageOf } from '../../../diagnostics/errors.ts'
import { diskProblemOf } from '../../../membership/metadata/disk-latency.ts'
import { PEERS_ASKED_MAX, within } from '../../../peers/connectivity.ts'
import type { ConnectivityReport } from '../../../peers/connectivity-message.ts'
import type { Peer } from '../../../peers/peer.ts'
import type { PeerApi } from '../../../peers/peer-api.ts'
import { stateDigest } from '../../../peers/state-digest.ts'
import type { ApiDeps } from '../../deps.ts'
import { nameOfNode } from '../../requests/names.ts'
import { type DiskDeps, findLowDisks } from '../images/disks.ts'
import type { Call } from '../operation.ts'
import { criticalRegionOf, failureTolerance } from '../quorum.ts'
import { findSiteProblems } from '../sites.ts'
import type { ViewInput } from '../view-input.ts'
import type { NodeConnectivity } from './connectivity.ts'
import type { Findings } from './doctor.ts'
import { findEnforcement } from './enforcement.ts'
import { findOpenEngines, measureFsync, probeListeners, readFreeSpace, readMode } from './host-checks.ts'

const PEER_TIMEOUT_MS = 1_500
/** A peer checks its own peers first. */
const SURVEY_TIMEOUT_MS = 3_000
/** The fastest of several answers is the most accurate. */
const CLOCK_TRIES = 3

export type FindingsDeps = DiskDeps &
  Pick<ApiDeps, 'loopLagMs' | 'networkProblems' | 'runtimeHealth' | 'node' | 'vault'> & {
    readonly peers: Pick<PeerApi, 'wallMs' | 'digest' | 'survey'>
    survey(): Promise<ConnectivityReport>
    readonly clock: Clock
  }

export const collectFindings = async (
  deps: FindingsDeps,
  picture: ViewInput,
  call: Call,
): Promise<Findings> => {
  const { signal } = call
  const { state, status, missing, self } = picture
  const { dataDirectory } = deps.node
  const own = [...state.nodes.values()].find(node => node.id === self.id)
  const living = [...state.nodes.values()].filter(node => node.state === 'alive')
  const others = living.filter(node => node.id !== self.id && node.stopped === undefined)
  const asked = others.filter(node => !missing.has(node.id)).slice(0, PEERS_ASKED_MAX)
  const hosts = [own, ...asked].flatMap(node => node?.address ?? [])
  const [
    freeDisk,
    directory,
    sync,
    runtime,
    openEngines,
    listening,
    clocks,
    replicas,
    views,
    lowDisks,
    siteProblems,
  ] = await Promise.all([
    readFreeSpace(dataDirectory),
    readMode(dataDirectory),
    measureFsync(dataDirectory, deps.clock),
    deps.runtimeHealth().catch(thrown => ({ isReachable: false, text: messageOf(thrown) })),
    findOpenEngines(['127.0.0.1', ...hosts]),
    probeListeners([
      ...(own === undefined ? [] : [{ what: 'peers', address: own.peerAddress }]),
      ...(own?.apiAddress == null ? [] : [{ what: 'the API', address: own.apiAddress }]),
    ]),
    // Just after a join, no persistent connection may be open yet. A call opens one.
    clocksOf(deps, asked.length > 0 ? asked : others.slice(0, PEERS_ASKED_MAX), signal),
    replicasOf(deps, state, asked, signal),
    viewsOf(deps, asked, signal),
    findLowDisks(deps, call, own === undefined ? asked : [own, ...asked]),
    findSiteProblems(state, deps),
  ])
  return {
    hasQuorum: status.hasQuorum,
    leader: status.leader === null ? null : nameOfNode(state, status.leader),
    voters: status.voters.map(id => nameOfNode(state, id)),
    toleratesCount: failureTolerance(picture),
    criticalRegion: criticalRegionOf(picture),
    members: [...state.nodes.values()].filter(node => node.state !== 'left').length,
    dead: [...state.nodes.values()].filter(node => node.state === 'dead').map(node => node.name),
    stopped: living.filter(node => node.stopped !== undefined).map(node => node.name),
    unconnected: others.filter(node => missing.has(node.id)).map(node => node.name),
    protocols: protocolsOf(state),
    diskFatal: status.fatal,
    lastWriteMs: status.writes?.lastMs ?? null,
    sync,
    freeDisk,
    lowDisks,
    diskProblems: living.flatMap(node => {
      const problem = node.diskProblem ?? diskProblemOf(picture.members.get(node.id))
      return problem === null ? [] : [{ node: node.name, problem }]
    }),
    network: {
      own: own?.network ?? null,
      withoutAddresses: living.filter(node => node.network?.pods !== 'addresses').map(node => node.name),
      problems: deps.networkProblems(),
    },
    enforcement: findEnforcement(state),
    siteProblems,
    loopLagMs: deps.loopLagMs(),
    runtime,
    dataDirectory: directory,
    listening,
    openEngines,
    clocks,
    replicas,
    views,
  }
}

const protocolsOf = (state: State): Findings['protocols'] =>
  [...state.nodes.values()]
    .filter(node => node.state !== 'left')
    .map(node => ({ node: node.name, protocol: protocolOf(node) }))

/** The answers that arrive in time. Another check names the peers without a connection. */
const answersOf = async <Answer>(
  {
    clock,
    signal,
    timeoutMs,
  }: { readonly clock: Clock; readonly signal: AbortSignal; readonly timeoutMs: number },
  asked: readonly Peer[],
  ask: (peer: Peer, signal: AbortSignal) => Promise<Answer>,
): Promise<readonly Answer[]> => {
  const answers = await Promise.all(
    asked.map(async peer => {
      try {
        return [await within(clock, timeoutMs, deadline => ask(peer, AbortSignal.any([deadline, signal])))]
      } catch {
        return []
      }
    }),
  )
  return answers.flat()
}

const clocksOf = (
  deps: FindingsDeps,
  asked: readonly Peer[],
  signal: AbortSignal,
): Promise<Findings['clocks']> =>
  answersOf({ clock: deps.clock, signal, timeoutMs: PEER_TIMEOUT_MS }, asked, async (peer, deadline) => {
    let best = { tookMs: Number.POSITIVE_INFINITY, aheadMs: 0 }
    for (let tries = 0; tries < CLOCK_TRIES; tries++) {
      const [sentAtMs, startedMs] = [deps.clock.wallMs(), deps.clock.monotonicMs()]
      const theirsMs = await deps.peers.wallMs(peer, deadline)
      const tookMs = deps.clock.monotonicMs() - startedMs
      // The peer answered about halfway between the two times.
      const aheadMs = theirsMs - (sentAtMs + deps.clock.wallMs()) / 2
      if (tookMs < best.tookMs) best = { tookMs, aheadMs }
    }
    return { node: peer.name, aheadMs: best.aheadMs }
  })

/** New entries may arrive meanwhile, so the digests are compared with this node's state before and after. */
const replicasOf = async (
  deps: FindingsDeps,
  state: State,
  asked: readonly Peer[],
  signal: AbortSignal,
): Promise<Findings['replicas']> => {
  const options = { clock: deps.clock, signal, timeoutMs: PEER_TIMEOUT_MS }
  const [before, theirs] = await Promise.all([
    stateDigest(state, deps.clock),
    answersOf(options, asked, async (peer, deadline) => ({
      node: peer.name,
      ...(await deps.peers.digest(peer, deadline)),
    })),
  ])
  const own = [before, await stateDigest(state, deps.clock)]
  return theirs.flatMap(({ node, index, digest }) => {
    const mine = own.find(one => one.index === index)
    return mine === undefined ? [] : [{ node, isSame: mine.digest === digest }]
  })
}

/** How this node and its peers reach all others. */
const viewsOf = async (
  deps: FindingsDeps,
  asked: readonly Peer[],
  signal: AbortSignal,
): Promise<readonly NodeConnectivity[]> => {
  const options = { clock: deps.clock, signal, timeoutMs: SURVEY_TIMEOUT_MS }
  const [own, theirs] = await Promise.all([
    deps.survey(),
    answersOf(options, asked, async (peer, deadline) => ({
      from: peer.name,
      ...(await deps.peers.survey(peer, deadline)),
    })),
  ])
  return [{ from: deps.node.name, ...own }, ...theirs]
}
