/** Injects a fault into an agent, measures how long the others take to detect it, and repairs the agent. */
import { plug } from '../../harness/bridge.ts'
import { pause } from '../contender.ts'
import type { Agent } from './agent.ts'
import type { Fleet } from './fleet.ts'
import { untilIdle } from './until-idle.ts'

/** `unplugged` takes the agent's network link down. */
export const FAULTS = ['kill -9', 'SIGSTOP', 'unplugged'] as const
export type Fault = (typeof FAULTS)[number]

export type Detection = {
  /** Milliseconds until all other agents see the victim as dead. */
  readonly allMs: number
  /** Milliseconds until a member has applied the leader's verdict. Null without a leader, and for SIGSTOP. */
  readonly appliedMs: number | null
}

const DETECTED_WITHIN_MS = 60_000
const REPAIRED_WITHIN_MS = 60_000
/** An agent that does not rejoin automatically within this time is restarted. */
const REJOIN_MS = 5_000
/** The pause that lets earlier gossip die down. */
const REST_MS = 1_500

/** Injects the fault and measures its detection. Afterwards all agents see each other as alive again. */
export const measureDetection = async (fleet: Fleet, victim: Agent, how: Fault): Promise<Detection> => {
  const controller = new AbortController()
  // The leader waits for a stopped daemon until the stall timeout. `bench overload` measures that.
  const applied =
    how === 'SIGSTOP'
      ? null
      : (fleet.program.appliedDeath?.(victim, fleet.otherThan(victim), controller.signal) ?? null)
  // The error is handled by the `await` below.
  applied?.catch(() => undefined)
  await pause(REST_MS)
  await untilIdle()
  fleet.expectFailure(victim)
  const startedMs = performance.now()
  try {
    await INJECT[how](victim)
    const allMs = await fleet.stateForAll(victim, 'dead', DETECTED_WITHIN_MS)
    const late = setTimeout(() => controller.abort(), DETECTED_WITHIN_MS)
    const appliedMs = await applied?.finally(() => clearTimeout(late))
    return { allMs: allMs - startedMs, appliedMs: appliedMs === undefined ? null : appliedMs - startedMs }
  } finally {
    controller.abort()
    await repair(fleet, victim, how)
  }
}

const INJECT: Readonly<Record<Fault, (victim: Agent) => Promise<void>>> = {
  'kill -9': victim => victim.kill(),
  SIGSTOP: async victim => victim.signal('SIGSTOP'),
  unplugged: async victim => plug(victim, false),
}

const repair = async (fleet: Fleet, victim: Agent, how: Fault): Promise<void> => {
  if (how === 'SIGSTOP') victim.signal('SIGCONT')
  if (how === 'unplugged') plug(victim, true)
  const hasRejoined =
    how !== 'kill -9' &&
    (await fleet.allAlive(REJOIN_MS).then(
      () => true,
      () => false,
    ))
  if (!hasRejoined) {
    await victim.kill()
    fleet.resume(victim)
    await fleet.allAlive(REPAIRED_WITHIN_MS)
  }
  fleet.repaired(victim)
}
