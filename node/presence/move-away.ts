/** The first step of leaving the cluster: drains the node, and waits until none of its pods is running. */
import {
  type Author,
  FINISH_MS_MAX,
  findLastCopies,
  isEnded,
  type NodeId,
  type Outcome,
  podsOfNode,
  type State,
  volumesOfNode,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { checkHeldBackups } from '../backups/state-health.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure } from '../diagnostics/errors.ts'

export type MoveAway = {
  readonly id: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'>
  readonly clock: Clock
  readonly by: Author
}

const SUBMIT_TIMEOUT_MS = 10_000
const MOVE_TIMEOUT_MS = 120_000
/** The timeout if the node has batch pods, which may run to completion first. */
const BATCH_TIMEOUT_MS = FINISH_MS_MAX + MOVE_TIMEOUT_MS
/** The maximum number of volumes that the error message lists. */
const VOLUMES_NAMED_MAX = 5

/**
 * Throws E_CONFLICT if this is the last running node or if it has volumes. Throws E_TIMEOUT if pods remain, for example
 * because no other node has capacity.
 */
export const moveAway = async ({ id, consensus, clock, by }: MoveAway): Promise<void> => {
  const others = [...consensus.state().nodes.values()].filter(
    node => node.id !== id && node.state === 'alive' && node.stopped === undefined && !node.stalled,
  )
  if (others.length === 0) {
    throw new Failure('E_CONFLICT', {
      message: 'this is the last running node of its cluster',
      why: 'its work and its state would be lost',
      try: 'stop it with SIGTERM, or remove its workloads and its data directory',
    })
  }
  const volumes = volumesOfNode(consensus.state(), id)
  if (volumes.length > 0) {
    const names = `${volumes.slice(0, VOLUMES_NAMED_MAX).join(', ')}${volumes.length > VOLUMES_NAMED_MAX ? ', …' : ''}`
    throw new Failure('E_CONFLICT', {
      message: `this node has the only copy of ${volumes.length === 1 ? 'volume' : 'volumes'} ${names}`,
      why: 'the pods that use it could start nowhere else',
      try: 'tutti leave --move-volumes, or tutti volume move VOLUME NODE; to lose the data, stop this node and then, on another: tutti node rm --force',
    })
  }
  const [last] = findLastCopies(consensus.state(), id)
  if (last !== undefined)
    throw new Failure('E_CONFLICT', {
      message: `this node has a standby copy of volume ${last}`,
      why: 'no other node that is alive has the files',
      try: `wait for the volume's node, or: tutti volume promote ${last}, and then tutti leave --move-volumes`,
    })
  const self = consensus.state().nodes.get(id)
  if (self !== undefined) checkHeldBackups(consensus.state(), self)
  await submitted(
    consensus.submit({ type: 'node/Drain', atMs: clock.wallMs(), id }, { timeoutMs: SUBMIT_TIMEOUT_MS, by }),
  )
  await waitFor(consensus, state => hasNoPods(state, id), {
    clock,
    timeoutMs: hasBatchPods(consensus.state(), id) ? BATCH_TIMEOUT_MS : MOVE_TIMEOUT_MS,
    what: 'pods still run on this node',
  })
}

const hasNoPods = (state: State, id: NodeId): boolean =>
  [...(state.podsByNode.get(id) ?? [])].every(pod => isEnded(state.pods.get(pod)?.state ?? 'stopped'))

const hasBatchPods = (state: State, id: NodeId): boolean =>
  podsOfNode(state, id).some(
    pod => !isEnded(pod.state) && state.workloads.get(pod.workload)?.spec.kind === 'batch',
  )

/** Awaits a Raft command, and throws a Failure with the same code and message if the state machine rejected it. */
export const submitted = async (outcome: Promise<Outcome>): Promise<void> => {
  const result = await outcome
  if (!result.ok)
    throw new Failure(result.refusal.code, result.refusal.message, { facts: result.refusal.facts })
}

/** Resolves when the predicate holds for the state. Throws E_TIMEOUT with `what` in its message. */
const waitFor = (
  consensus: Pick<Consensus, 'state' | 'subscribe'>,
  predicate: (state: State) => boolean,
  { clock, timeoutMs, what }: { readonly clock: Clock; readonly timeoutMs: number; readonly what: string },
): Promise<void> =>
  new Promise((resolve, reject) => {
    if (predicate(consensus.state())) return resolve()
    const unsubscribe = consensus.subscribe(({ state }) => {
      if (!predicate(state)) return
      unsubscribe()
      cancel()
      resolve()
    })
    const cancel = clock.after(timeoutMs, () => {
      unsubscribe()
      reject(new Failure('E_TIMEOUT', `timed out after ${timeoutMs / 1_000} s: ${what}`))
    })
  })
