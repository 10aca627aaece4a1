/**
 * A child process that runs one of three voters, with the real transport, on-disk log, snapshots and planner. The
 * worker nodes exist only as rows in the state. The parent sends the voters' addresses to all three, and then a case to
 * the first.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { createActorSystem } from '../../../node/actor/system.ts'
import { systemClock } from '../../../node/async/clock.ts'
import { createConsensus } from '../../../node/consensus/create.ts'
import { openSqliteLog } from '../../../node/consensus/disk/sqlite-log.ts'
import { openSnapshots } from '../../../node/consensus/snapshots.ts'
import { plannerActor } from '../../../node/control/planner.actor.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateIdentity } from '../../../node/transport/identity.ts'
import { createLibp2pTransport } from '../../../node/transport/libp2p.ts'
import { type Command, isEnded, type State, type WorkloadSpec } from '../../../scheduler/index.ts'
import { CASES, type Case } from './cases.ts'
import { registrationOf, reportOf, TOKEN } from './core.ts'

export type Peer = { readonly id: string; readonly address: string }
export type Order =
  | { readonly type: 'meet'; readonly peers: readonly Peer[] }
  | { readonly type: 'run'; readonly name: string; readonly voters: readonly string[] }
export type LogTimings = {
  readonly podCount: number
  readonly tookMs: number
  /** The longest event loop stall during scheduling, and after all pods run. */
  readonly placingHoldMs: number
  readonly restingHoldMs: number
}

const TIMEOUT_MS = 60_000
const REST_MS = 5_000
/** The number of concurrent writes, typical of a busy leader. */
const WRITES = 64

const directory = mkdtempSync(join(tmpdir(), 'tutti-voter-'))
process.on('exit', () => rmSync(directory, { recursive: true, force: true }))
process.on('disconnect', () => process.exit())

const clock = systemClock()
const { peerId, privateKey } = await generateIdentity()
const transport = await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log: silentLog })
const system = createActorSystem({ clock, random: Math.random, log: silentLog })
const consensus = await createConsensus({
  system,
  transport,
  clock,
  random: Math.random,
  log: silentLog,
  logStore: openSqliteLog({ directory, log: silentLog }),
  snapshotStore: openSnapshots({ directory: join(directory, 'snapshots'), log: silentLog }),
  id: peerId,
  bootstrap: process.env.IS_FIRST === 'yes',
})
await transport.start()
let planner: ReturnType<
  typeof system.spawn<Parameters<ReturnType<typeof plannerActor>['receive']>[0]>
> | null = null
consensus.onLeadership(isLeading => {
  if (planner !== null) system.stop(planner)
  const seed = () => Math.floor(Math.random() * 2 ** 32)
  planner = isLeading ? system.spawn('planner', () => plannerActor({ consensus, seed })) : null
})

const write = async (command: Command): Promise<void> => {
  const outcome = await consensus.submit(command, { timeoutMs: TIMEOUT_MS })
  if (!outcome.ok) throw new Error(`${command.type} was rejected: ${outcome.refusal.message}`)
}

const writeAll = async (commands: readonly Command[]): Promise<void> => {
  const left = commands.values()
  const writeInTurn = async (): Promise<void> => {
    for (const command of left) await write(command)
  }
  await Promise.all(Array.from({ length: WRITES }, writeInTurn))
}

const createCluster = async (machines: Case['machines']): Promise<void> => {
  const atMs = Date.now()
  const nodes = machines.map(registrationOf)
  const cluster = { id: 'bench', name: 'bench', publicKey: '', privateKey: '', createdAtMs: atMs }
  await write({ type: 'cluster/Init', atMs, cluster, node: nodes[0]! })
  await write({ type: 'token/Create', atMs, token: TOKEN })
  const { id: tokenId, secretHash } = TOKEN
  await writeAll(
    nodes.slice(1).map(node => ({ type: 'node/Join', atMs: Date.now(), node, tokenId, secretHash })),
  )
}

/** Resolves when `count` pods are scheduled. */
const placed = (count: number): Promise<void> =>
  new Promise(resolve => {
    const check = (state: State): void => {
      if (state.pods.size < count) return
      unsubscribe()
      resolve()
    }
    const unsubscribe = consensus.subscribe(({ state }) => check(state))
    check(consensus.state())
  })

/** Simulates the nodes: reports all scheduled pods as running. */
const reportRunning = async (): Promise<void> => {
  const waiting = [...consensus.state().pods.values()].filter(
    pod => !isEnded(pod.state) && pod.state !== 'running',
  )
  const byNode = Map.groupBy(waiting, pod => pod.node)
  await writeAll(
    [...byNode].map(([node, pods]) => ({
      type: 'pod/Report',
      atMs: Date.now(),
      node,
      reports: pods.map(reportOf),
    })),
  )
}

const countDesired = ({ machines }: Case, specs: readonly WorkloadSpec[]): number =>
  specs.reduce((sum, { kind, count }) => sum + (kind === 'global' ? machines.length : count), 0)

const runAll = (specs: readonly WorkloadSpec[]): Promise<void> =>
  writeAll(specs.map(spec => ({ type: 'workload/Apply', atMs: Date.now(), spec, checkIndex: null })))

const measure = async (one: Case): Promise<LogTimings> => {
  const { before = [], measured } = one
  await createCluster(one.machines)
  const earlier = countDesired(one, before)
  await runAll(before)
  await placed(earlier)
  await reportRunning()
  const podCount = countDesired(one, measured)
  const delay = monitorEventLoopDelay({ resolution: 1 })
  delay.enable()
  const startedMs = performance.now()
  await runAll(measured)
  await placed(earlier + podCount)
  const tookMs = performance.now() - startedMs
  const placingHoldMs = delay.max / 1e6
  await reportRunning()
  await new Promise(resolve => setTimeout(resolve, REST_MS))
  delay.reset()
  await new Promise(resolve => setTimeout(resolve, REST_MS))
  return { podCount, tookMs, placingHoldMs, restingHoldMs: delay.max / 1e6 }
}

process.on('message', async (order: Order) => {
  if (order.type === 'meet') {
    transport.admit(new Set(order.peers.map(({ id }) => id)))
    for (const { id, address } of order.peers) if (id !== peerId) transport.setAddresses(id, [address])
    return
  }
  await consensus.barrier({ timeoutMs: TIMEOUT_MS })
  await consensus.changeConfiguration({ voters: order.voters, learners: [] })
  process.send!(await measure(CASES.find(({ name }) => name === order.name)!))
})
process.send!({ id: peerId, address: transport.addresses()[0]! } satisfies Peer)
