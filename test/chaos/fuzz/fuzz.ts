/**
 * Fuzzes frames, tokens, RPC calls and gossip messages. Inputs come from fast-check and from mutating recorded traffic.
 * No input may crash a node, leak memory, or change its membership view or its log.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import * as assert from 'uvu/assert'
import { BUDGETS } from '../../../node/transport/rate-limits.ts'
import { type Prng, prng } from '../../harness/prng.ts'
import { createFuzzCluster, type FuzzCluster, type MessageKind } from './cluster.ts'
import { mutateValue, randomValues } from './mutate.ts'
import { callTarget, type FuzzTarget, frameTarget, joinTarget, tokenTarget } from './targets.ts'

export type FuzzReport = {
  readonly count: number
  readonly countOf: Readonly<Record<string, number>>
  readonly grownBytes: number
}

export const GROWTH_BYTES_MAX = 64 * 1024 * 1024
/** After this many malformed messages, the cluster settles and its state is checked. */
const BATCH = 5_000
const SETTLE_MS = 15_000
/** The number of messages sent before virtual time advances. */
const BURST = 100
/**
 * Paces the bursts below the per-member rate limit. Above the limit, the sender would be disconnected and its messages
 * ignored.
 */
const burstIntervalMs = (kind: MessageKind): number =>
  Math.max(20, (1_500 * BURST) / BUDGETS[kind].messages.perSecond)

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

const heapBytes = (): number => {
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

/** Throws an AssertionError at the first violation. The same seed reproduces it. */
export const fuzz = async ({
  count,
  seed,
}: {
  readonly count: number
  readonly seed: number
}): Promise<FuzzReport> => {
  const rng = prng(seed, 'fuzz')
  const cluster = await createFuzzCluster()
  const kinds = [...cluster.recorded.keys()]
  assert.equal([...kinds].sort(), ['propose', 'raft', 'rumors', 'swim'], 'traffic of every kind was recorded')
  const messages = [...cluster.recorded.values()].flat()
  const targets = [frameTarget(messages), tokenTarget(), joinTarget(), callTarget()]
  const countOf: Record<string, number> = {}
  const shareOf = {
    targets: Math.floor((count * 0.6) / targets.length),
    cluster: Math.floor((count * 0.4) / kinds.length),
  }

  // Warm-up: allocate long-lived memory (compiled code, name tables) before the heap is measured.
  for (const target of targets) await fuzzTarget(target, 500, rng)
  for (const kind of kinds) await fuzzChannel(cluster, kind, 500, rng)
  await cluster.pass(SETTLE_MS)
  const before = heapBytes()
  for (const target of targets) countOf[target.name] = await fuzzTarget(target, shareOf.targets, rng)
  for (const kind of kinds) countOf[kind] = await fuzzChannel(cluster, kind, shareOf.cluster, rng)
  assert.ok(await cluster.isHealthy(), 'a write succeeds, and all members are alive')
  const grownBytes = heapBytes() - before
  assert.ok(grownBytes < GROWTH_BYTES_MAX, `the heap grew by ${Math.round(grownBytes / 1024 / 1024)} MiB`)
  return { count: Object.values(countOf).reduce((sum, each) => sum + each, 0), countOf, grownBytes }
}

const fuzzTarget = async (target: FuzzTarget, count: number, rng: Prng): Promise<number> => {
  for (let done = 0; done < count; done++) await target.feed(rng)
  return count
}

/** Sends mutated copies of recorded messages. Every tenth message is a random value instead. */
const fuzzChannel = async (
  cluster: FuzzCluster,
  kind: MessageKind,
  count: number,
  rng: Prng,
): Promise<number> => {
  const recorded = cluster.recorded.get(kind) ?? []
  const before = cluster.snapshot()
  const invented = randomValues(1_000, Math.floor(rng.random() * 2 ** 31))
  for (let done = 1; done <= count; done++) {
    const one = recorded[Math.floor(rng.random() * recorded.length)]
    const message =
      done % 10 === 0 ? invented[(done / 10) % invented.length] : mutateValue(one, recorded, rng)
    cluster.send(kind, message)
    if (done % BURST === 0) await cluster.pass(burstIntervalMs(kind))
    if (done % BATCH !== 0 && done !== count) continue
    await cluster.pass(SETTLE_MS)
    assert.is(cluster.snapshot(), before, `${kind}: a malformed message changed the cluster's state`)
  }
  return count
}
