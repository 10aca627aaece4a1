/**
 * Checks how this node reaches the others over the cluster's transport: with a small message, and with one that fills many
 * packets. A network that drops large packets passes small ones, so it seems to work.
 */
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { isLoopback, type State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { ConnectivityReport, PeerConnectivity } from './connectivity-message.ts'
import type { Peer } from './peer.ts'
import type { PeerApi } from './peer-api.ts'

export type SurveyDeps = {
  readonly peers: Pick<PeerApi, 'wallMs' | 'echo'>
  readonly state: () => State
  readonly self: string
  readonly clock: Clock
}

/** Peers to check in a large cluster. */
export const PEERS_ASKED_MAX = 16
const SMALL_MS = 1_000
const LARGE_MS = 1_000
/** Fills many packets, whatever the MTU. */
const LARGE_TEXT = 'x'.repeat(128 * 1024)

/** Callers that arrive during a check share its result. */
export const createConnectivityCheck = (deps: SurveyDeps): (() => Promise<ConnectivityReport>) => {
  let underWay: Promise<ConnectivityReport> | null = null
  return () => {
    underWay ??= survey(deps).finally(() => {
      underWay = null
    })
    return underWay
  }
}

/** Nodes that are alive in the state. */
const othersOf = (state: State, self: string): readonly Peer[] =>
  [...state.nodes.values()]
    .filter(node => node.id !== self && node.state === 'alive')
    .slice(0, PEERS_ASKED_MAX)
    .map(({ id, name }) => ({ id, name }))

const survey = async (deps: SurveyDeps): Promise<ConnectivityReport> => {
  const state = deps.state()
  const own = [...state.nodes.values()].find(({ id }) => id === deps.self)
  const [mtu, sights] = await Promise.all([
    own === undefined ? null : mtuOf(own.address),
    Promise.all(othersOf(state, deps.self).map(peer => lookAt(deps, peer))),
  ])
  return { mtu, sights }
}

const lookAt = async ({ peers, clock }: SurveyDeps, peer: Peer): Promise<PeerConnectivity> => {
  const startedMs = clock.monotonicMs()
  try {
    await within(clock, SMALL_MS, signal => peers.wallMs(peer, signal))
  } catch (thrown) {
    return { node: peer.name, tookMs: null, passesLarge: null, why: messageOf(thrown) }
  }
  const tookMs = Math.round((clock.monotonicMs() - startedMs) * 10) / 10
  let isOver = (): boolean => false
  try {
    const text = await within(clock, LARGE_MS, signal => {
      isOver = () => signal.aborted
      return peers.echo(peer, LARGE_TEXT, signal)
    })
    return { node: peer.name, tookMs, passesLarge: text === LARGE_TEXT, why: null }
  } catch (thrown) {
    // Lost packets cause a timeout. An earlier error has another cause.
    if (isOver()) return { node: peer.name, tookMs, passesLarge: false, why: null }
    return {
      node: peer.name,
      tookMs: null,
      passesLarge: null,
      why: `its connection broke: ${messageOf(thrown)}`,
    }
  }
}

/** Aborts the request after the time. */
export const within = async <Answer>(
  clock: Clock,
  timeoutMs: number,
  ask: (signal: AbortSignal) => Promise<Answer>,
): Promise<Answer> => {
  const deadline = new AbortController()
  const cancel = clock.after(timeoutMs, () => deadline.abort())
  try {
    return await ask(deadline.signal)
  } finally {
    cancel()
  }
}

/** Of the interface with the address. Null on other systems than Linux, and behind NAT. */
const mtuOf = async (address: string): Promise<number | null> => {
  const named = Object.entries(networkInterfaces()).find(([, own]) =>
    (own ?? []).some(one => one.address === address),
  )
  // The loopback interface has all of 127.0.0.0/8, but lists one address.
  const name = named?.[0] ?? (isLoopback(address) ? 'lo' : null)
  if (name === null) return null
  const text = await readFile(join('/sys/class/net', name, 'mtu'), 'utf8').catch(() => '')
  const mtu = Number(text)
  return Number.isSafeInteger(mtu) && mtu > 0 ? mtu : null
}
