/**
 * Runs a random sequence of everyday operations on a service and on plain containers: updates to good and bad versions,
 * scaling, rollbacks, drains, and machine crashes and returns. The cluster must converge to the last desired state.
 */
import {
  desiredSlots,
  isReady,
  podsOfWorkload,
  type State,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { type Prng, prng } from '../../harness/prng.ts'
import { CRASHING_IMAGE } from '../behaviors.ts'
import type { Check } from '../checkers/checker.ts'
import { unsettled } from '../checkers/converges.ts'
import { Scenario, web } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'
import { isPlain, keepsFiles, PlainContainers } from './plain.ts'

const MACHINES = 5
const STEPS = 12
const SETTLE_MS_MAX = 180_000
const PAUSE_MS_MAX = 12_000

/** The desired state after the steps so far. `image` is null when a rollback makes the final image unpredictable. */
type Desired = { spec: WorkloadSpec; image: string | null }

/** Checks the disruption budget: no plan stops a ready pod if that exceeds `maxUnavailable`. */
const budget: Check = fail => ({
  name: 'budget',
  committed({ entry, request, state }) {
    if (request?.command.type !== 'plan/Apply') return
    for (const change of request.command.plan.changes) {
      const pod = change.type === 'stop' ? state.pods.get(change.pod) : undefined
      if (pod === undefined || pod.desired !== 'stopped' || !isReady(pod)) continue
      const workload = state.workloads.get(pod.workload)
      if (workload === undefined || workload.stopped || !desiredSlots(workload).includes(pod.slot)) continue
      const missing = missingSlots(state, pod.workload)
      const { maxUnavailable = 1 } = workload.spec
      if (missing.includes(pod.slot) && missing.length > maxUnavailable)
        fail(`entry ${entry.index} stops ${pod.workload}.${pod.slot}, and ${missing.join(', ')} are missing`)
    }
  },
})

const missingSlots = (state: State, name: string): readonly number[] => {
  const serving = podsOfWorkload(state, name).filter(
    pod => isReady(pod) && pod.desired === 'running' && state.nodes.get(pod.node)?.state === 'alive',
  )
  const slots = new Set(serving.map(({ slot }) => slot))
  return desiredSlots(state.workloads.get(name)!).filter(slot => !slots.has(slot))
}

const specOf = (rng: Prng, image: string, count: number): WorkloadSpec => ({
  ...web(count, image),
  update: {
    parallelism: rng.between(1, 3),
    order: rng.pick(['stop-first', 'start-first']),
    // Longer than the bad version runs before it crashes.
    minReadyMs: rng.between(3, 5) * 1_000,
  },
  maxUnavailable: rng.between(1, 2),
})

/** Throws if a checker fails or the cluster does not converge. Returns a description of each step, for debugging. */
export const runSequence = async (seed: number): Promise<readonly string[]> => {
  const rng = prng(seed, 'changes')
  const scenario = await Scenario.start(MACHINES, [], { seed, checks: [budget, keepsFiles] })
  const { world } = scenario
  const steps: string[] = []
  const desired: Desired = {
    spec: specOf(rng, 'registry/web:0', rng.between(2, 8)),
    image: 'registry/web:0',
  }

  const submit = async (command: object): Promise<void> => {
    await scenario.until('there is a leader', () => scenario.leader() !== null, 60_000)
    const leader = scenario.leader()
    const atMs = leader?.clock.wallMs() ?? 0
    // The outcome is unknown if the leader dies meanwhile, so retry.
    await scenario.answer(scenario.submit(leader, { ...command, atMs } as never)).catch(() => submit(command))
  }
  const apply = async (image: string): Promise<void> => {
    desired.spec = specOf(rng, image, desired.spec.count)
    desired.image = image === CRASHING_IMAGE ? null : image
    await submit({ type: 'workload/Apply', spec: desired.spec, checkIndex: null })
  }
  const plain = new PlainContainers(rng.fork('plain'), submit)
  const isOn = (machine: Machine): boolean => machine.hasPower

  const acts: Readonly<Record<string, (number: number) => Promise<void>>> = {
    update: number => apply(`registry/web:${number}`),
    'bad version': () => apply(CRASHING_IMAGE),
    scale: async () => {
      const count = rng.between(1, 9)
      desired.spec = { ...desired.spec, count }
      await submit({ type: 'workload/Scale', name: 'web', count })
    },
    rollback: async () => {
      desired.image = null
      await submit({ type: 'workload/Rollback', name: 'web', version: null })
    },
    drain: () => submit({ type: 'node/Drain', id: rng.pick(world.machines).id }),
    activate: () => submit({ type: 'node/Activate', id: rng.pick(world.machines).id }),
    kill: async () => {
      if (world.machines.filter(isOn).length === MACHINES) world.cutPower(rng.pick(world.machines))
    },
    'plain container': () => plain.act(),
    return: async () => {
      const machine = world.machines.find(other => !isOn(other))
      if (machine) scenario.revive(machine)
    },
  }

  await submit({ type: 'workload/Apply', spec: desired.spec, checkIndex: null })
  await plain.create()
  for (let number = 1; number <= STEPS; number++) {
    const name = rng.pick(Object.keys(acts))
    const pauseMs = rng.between(0, PAUSE_MS_MAX)
    steps.push(`${name}, ${pauseMs} ms`)
    await acts[name]?.(number)
    await scenario.pass(pauseMs)
  }
  const mismatch = (): string | null => findMismatch(scenario, desired) ?? plain.findMismatch(scenario)
  for (const machine of world.machines) if (!isOn(machine)) scenario.revive(machine)
  for (const { id } of world.machines) await submit({ type: 'node/Activate', id })
  await scenario
    .until('the desired state is reached', () => mismatch() === null, SETTLE_MS_MAX)
    .catch(thrown => {
      throw new Error(`${thrown.message}: ${mismatch()}; after ${steps.join('; ')}`)
    })
  // A machine that was lost twice gets new pods only after its probation.
  for (let waited = 0; waited < 12 && unsettled(world) !== null; waited++) await scenario.pass(10_000)
  await scenario.settled()
  return steps
}

const findMismatch = (scenario: Scenario, { spec, image }: Desired): string | null => {
  const running = scenario.world.machines.flatMap(({ host }) =>
    host.containers().filter(({ state, run }) => state.state === 'running' && !isPlain(run.spec.image)),
  )
  const images = new Set(running.map(({ run }) => run.spec.image))
  const slots = new Set(running.map(({ state }) => state.key.podName))
  if (running.length !== spec.count || slots.size !== spec.count)
    return `${running.length} pods run in ${slots.size} slots, expected ${spec.count}`
  if (images.size !== 1) return `${images.size} versions run`
  const [only] = images
  if (image !== null && only !== image) return `${only} runs, expected ${image}`
  if (only === CRASHING_IMAGE) return 'the bad version runs'
  const workload = scenario.leader()?.node?.consensus.state().workloads.get('web')
  const state = workload?.rollout?.state
  return state === 'running' || state === 'waiting' ? `the update is ${state}` : null
}
