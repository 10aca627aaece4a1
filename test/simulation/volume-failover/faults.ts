/** The faults that strike one chosen machine in the simulation of volume failover. */
import type { Prng } from '../../harness/prng.ts'
import { freeze } from '../faults/freeze.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

export const PARTITIONS = [
  'isolated',
  'isolated with another node',
  'isolated with the leader',
  'cannot send',
  'cannot receive',
  'cut from the leader',
  'flapping',
  'isolated and killed',
  'isolated and restarted',
  'isolated and rebooted',
  'isolated and frozen',
] as const

export const OUTAGES = ['power cut', 'killed', 'stopped', 'frozen'] as const

export type Fault = (typeof PARTITIONS)[number] | (typeof OUTAGES)[number]

/** Ends a fault. */
export type Heal = () => void

const all =
  (...heals: readonly Heal[]): Heal =>
  () => {
    for (const heal of heals) heal()
  }

/** Returns a function that heals only once, and also runs by itself after `delayMs`. */
export const healAfter = ({ timeline }: World, delayMs: number, heal: Heal): Heal => {
  let isHealed = false
  const once = (): void => {
    if (!isHealed) heal()
    isHealed = true
  }
  timeline.plan(delayMs, once)
  return once
}

const flap = ({ timeline }: World, rng: Prng, cut: () => Heal): Heal => {
  let heal: Heal | null = null
  let cancel = all()
  const toggle = (): void => {
    heal?.()
    heal = heal === null ? cut() : null
    cancel = timeline.plan(rng.between(100, heal === null ? 2_000 : 22_000), toggle)
  }
  toggle()
  return () => {
    cancel()
    heal?.()
  }
}

export const inject = (world: World, rng: Prng, fault: Fault, victim: Machine): Heal => {
  const { network, machines } = world
  const others = machines.filter(machine => machine !== victim)
  const leader = world.leader() ?? rng.pick(others)
  const cut = (group: readonly Machine[], isOneWay = false): Heal =>
    network.part({ group: new Set(group.map(({ id }) => id)), isOneWay })
  const also = (outage: Fault): Heal => inject(world, rng, outage, victim)
  const briefly = (outage: Fault): Heal => healAfter(world, rng.between(100, 15_000), also(outage))
  world.trace.event('fault', `${victim.name}: ${fault}`)
  switch (fault) {
    case 'isolated':
      return cut([victim])
    case 'isolated with another node':
      return cut([victim, rng.pick(others)])
    case 'isolated with the leader':
      return cut([victim, leader])
    case 'cannot send':
      return cut([victim], true)
    case 'cannot receive':
      return cut(others, true)
    case 'cut from the leader':
      return network.sever(
        victim.id,
        others.filter(other => other === leader || rng.chance(0.5)).map(({ id }) => id),
      )
    case 'flapping':
      return flap(world, rng, () => cut([victim]))
    case 'isolated and killed':
      return all(cut([victim]), also('killed'))
    case 'isolated and restarted':
      return all(cut([victim]), briefly('killed'))
    case 'isolated and rebooted':
      return all(cut([victim]), briefly('power cut'))
    case 'isolated and frozen':
      return all(cut([victim]), briefly('frozen'))
    case 'power cut':
      world.cutPower(victim)
      return () => {
        victim.hasPower = true
        network.setPower(victim.id, true)
        world.start(victim)
      }
    case 'killed':
      world.kill(victim)
      return () => world.start(victim)
    case 'stopped':
      world.stop(victim)
      return () => world.start(victim)
    case 'frozen':
      return freeze(world, victim)
  }
}
