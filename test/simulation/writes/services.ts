/** Draws the writes for services: workloads with ports, some of which scale to zero, and the uses that wake them. */
import {
  type Command,
  NETWORK_DEFAULT,
  type ServicePort,
  type State,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import type { Prng } from '../../harness/prng.ts'

/** The shares of writes that use a workload, and that put a service object. */
const USE_RATE = 0.15
const OBJECT_RATE = 0.06
const SLEEP_AFTER_MS_MIN = 1_000
const SLEEP_AFTER_MS_MAX = 4_000

/** Draws from few port numbers, so that services compete for them. */
const drawPorts = (rng: Prng): readonly ServicePort[] =>
  ['a', 'b'].slice(0, rng.between(1, 2)).map((name, at) => ({
    name,
    port: 80 + at,
    targetPort: 80,
    protocol: 'tcp',
    ...(rng.chance(0.6) ? { nodePort: rng.chance(0.5) ? null : 30_000 + rng.between(0, 3) } : {}),
  }))

/** Returns null if the caller should send another kind of write. `state` may come from any node. */
export const drawServiceWrite = (rng: Prng, state: State, atMs: number): Command | null => {
  // The cluster gets its CIDR ranges late, as it would after an upgrade.
  if (!state.cluster?.network && rng.chance(0.1))
    return { type: 'cluster/SetNetwork', atMs, network: NETWORK_DEFAULT }
  const sleepers = [...state.workloads.values()].filter(({ spec }) => spec.sleepAfterMs !== undefined)
  if (sleepers.length > 0 && rng.chance(USE_RATE))
    return { type: 'workload/Use', atMs, name: rng.pick(sleepers).spec.name }
  if (!rng.chance(OBJECT_RATE)) return null
  const selector = [{ attribute: 'version', operator: '==', values: ['1'], hard: true, weight: 1 }] as const
  const name = rng.pick(['front', 'back', 'web'])
  return {
    type: 'object/Put',
    atMs,
    spec: { type: 'service', name, selector, ports: drawPorts(rng) },
    checkIndex: null,
  }
}

export const withService = (rng: Prng, spec: WorkloadSpec): WorkloadSpec => {
  if (rng.chance(0.3)) return spec
  const sleepAfterMs = rng.between(SLEEP_AFTER_MS_MIN, SLEEP_AFTER_MS_MAX)
  return {
    ...spec,
    service: { ports: drawPorts(rng) },
    ...(spec.kind === 'service' && rng.chance(0.5) ? { sleepAfterMs } : {}),
  }
}
