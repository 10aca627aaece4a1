/**
 * Publishes this node's failed network configuration reloads (nftables, HAProxy, policies) in its row of the replicated
 * state. Every node derives events, metrics and `tutti doctor` findings from that row.
 */
import { isSame, type NodeNetwork, type NodeRegistration } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'

type Failures = NonNullable<NodeNetwork['failures']>

export type FailureReportDeps = {
  readonly facts: NodeRegistration
  readonly network: { failures(): Failures; watchFailures(listener: () => void): void }
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'>
  readonly clock: Clock
  readonly log: Log
}

const SUBMIT_TIMEOUT_MS = 10_000
/**
 * The minimum interval between writes, so that a flapping component cannot flood the Raft log. A recovery is reported
 * only after it has lasted this long.
 */
const PAUSE_MS = 3_000
/** Reasons are truncated, because a tool's error may quote a whole line of its configuration. */
const REASON_LENGTH_MAX = 300

/** Returns a function that stops the reports. */
export const reportFailures = ({
  facts,
  network,
  consensus,
  clock,
  log,
}: FailureReportDeps): (() => void) => {
  let failures: Failures = {}
  let cancelRecovery: (() => void) | null = null
  let cancelPause = (): void => undefined
  let isPausing = false
  let isStopped = false

  const write = (): void => {
    const row = consensus.state().nodes.get(facts.id)
    // `node/Update` also marks the node alive, so it is sent only for a node that is already alive. Reviving a node is
    // the job of register.ts.
    if (isPausing || isStopped || !facts.network || row?.state !== 'alive' || row.stopped !== undefined)
      return
    if (isSame(row.network?.failures ?? {}, failures)) return
    isPausing = true
    const own = Object.keys(failures).length === 0 ? facts.network : { ...facts.network, failures }
    const command = { type: 'node/Update', atMs: clock.wallMs(), node: { ...facts, network: own } } as const
    void consensus
      .submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
      .catch(thrown => log.debug('failed reloads not reported yet', { error: messageOf(thrown) }))
      .then(() => {
        if (isStopped) return
        cancelPause = clock.after(PAUSE_MS, () => {
          isPausing = false
          write()
        })
      })
  }

  const read = (): Failures =>
    Object.fromEntries(
      Object.entries(network.failures()).map(([part, why]) => [part, why.slice(0, REASON_LENGTH_MAX)]),
    )

  const onChange = (): void => {
    if (isStopped) return
    const now = read()
    failures = { ...failures, ...now }
    if (isSame(failures, now)) {
      cancelRecovery?.()
      cancelRecovery = null
    } else
      cancelRecovery ??= clock.after(PAUSE_MS, () => {
        cancelRecovery = null
        failures = read()
        write()
      })
    write()
  }

  network.watchFailures(onChange)
  // Watch the state, because each registration of the node overwrites the failures in its row.
  const unsubscribe = consensus.subscribe(write)
  onChange()
  return () => {
    isStopped = true
    unsubscribe()
    cancelPause()
    cancelRecovery?.()
  }
}
