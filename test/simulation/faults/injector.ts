/** Injects the planned faults into a simulated cluster, starting and ending each at its time. */

import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import type { Fault, Moment, Target } from './faults.ts'
import { describeFault } from './faults.ts'

/** The maximum interval at which a `hunt` fault takes the leader down. */
const HUNT_EVERY_MS_MAX = 1_500

/** How many reads are sent to a deposed leader, and within what time. */
const OLD_LEADER_READS = 4
const OLD_LEADER_MS = 400

type Strike = Fault & { readonly type: 'strike' }
type Hunt = Fault & { readonly type: 'hunt' }

export type FaultInjector = {
  /** Call this when a machine reaches a moment at which `strike` faults can trigger. */
  moment(moment: Moment, machine: Machine): void
  /** Ends all faults and starts all machines. */
  end(): void
}

export const createFaultInjector = (world: World, faults: readonly Fault[]): FaultInjector => {
  const { timeline, trace, network } = world
  /** `strike` faults that wait for their moment. */
  const armed = new Set<Strike>()

  const hunts = new Set<Hunt>()
  const regroups = new Set<Fault>()
  let isOver = false

  const takeDown = (machine: Machine, awayMsMax: number): void => {
    const { program } = machine
    if (isOver || program === null) return
    const awayMs = world.rng.between(20, awayMsMax)
    trace.event('fault', `takes ${machine.name} down for ${awayMs} ms`)
    const method = world.rng.pick(['kill', 'power', 'cut off', 'freeze'] as const)
    if (method === 'freeze') {
      timeline.plan(awayMs, freeze(machine, world.rng.chance(0.5)))
      return
    }
    if (method === 'cut off') {
      const heal = network.part({ group: new Set([machine.id]), isOneWay: false })
      timeline.plan(awayMs, heal)
      return
    }
    if (method === 'kill') world.kill(machine)
    else world.cutPower(machine)
    timeline.plan(awayMs, () => restart(machine))
  }

  /** Partially partitions the leader, sends it writes, and takes it down. */
  const hunt = (machine: Machine, { graceMs, reachRate, awayMsMax, writesMax }: Hunt): void => {
    const others = world.machines.filter(other => other !== machine && !world.rng.chance(reachRate))
    const heal = network.sever(
      machine.id,
      others.map(({ id }) => id),
    )
    world.writeClient.burst(machine, world.rng.between(0, writesMax))
    timeline.plan(world.rng.random() * graceMs, () => {
      takeDown(machine, awayMsMax)
      heal()
    })
  }

  /**
   * Requests a random voter set from the leader, which usually rejects it. Nodes that have never started stay learners,
   * as in production.
   */
  const regroup = (machine: Machine): void => {
    const consensus = machine.node?.consensus
    if (consensus === undefined) return
    const { voters, learners } = consensus.status()
    const hasStarted = (id: string): boolean =>
      world.machines.some(other => other.id === id && other.isMember)
    const known = world.rng.shuffle([...voters, ...learners].filter(hasStarted))
    const count = world.rng.between(1, known.length)
    const others = learners.filter(id => !hasStarted(id))
    const target = { voters: known.slice(0, count), learners: [...known.slice(count), ...others] }
    trace.event('fault', `requests the voters ${target.voters.join(' ')}`)
    consensus.changeConfiguration(target).catch(() => undefined)
  }

  /** Sends reads to nodes that still believe they lead, while the new leader accepts writes. */
  const readFromOldLeaders = (elected: Machine): void => {
    for (const machine of world.machines) {
      if (machine === elected || machine.node?.consensus.status().role !== 'leader') continue
      for (let count = 0; count < OLD_LEADER_READS; count++)
        timeline.plan(world.rng.between(1, OLD_LEADER_MS), () => world.writeClient.read(machine))
    }
  }

  const targetOf = (target: Target): Machine | null =>
    target === 'leader' ? world.leader() : (world.machines[target] ?? null)

  const restart = (machine: Machine): void => {
    machine.hasPower = true
    network.setPower(machine.id, true)
    if (machine.isMember) world.start(machine)
  }

  const freeze = (machine: Machine, isSuspended: boolean): (() => void) => {
    if (machine.program === null || machine.isPaused) return () => undefined
    const heal = isSuspended
      ? network.part({ group: new Set([machine.id]), isOneWay: false })
      : () => undefined
    machine.isPaused = true
    machine.clock.pause()
    network.setFrozen(machine.id, true)
    return () => {
      heal()
      unfreeze(machine)
    }
  }

  const unfreeze = (machine: Machine): void => {
    if (!machine.isPaused) return
    // A read that arrived during the pause must still return the newest state.
    world.writeClient.read(machine)
    machine.isPaused = false
    machine.clock.resume()
    network.setFrozen(machine.id, false)
  }

  const on = (target: Target, act: (machine: Machine) => () => void): (() => void) => {
    const machine = targetOf(target)
    return machine === null ? () => undefined : act(machine)
  }

  /** Starts a fault and returns the function that ends it. */
  const begin = (fault: Fault): (() => void) => {
    switch (fault.type) {
      case 'kill':
        return on(fault.machine, machine => {
          world.kill(machine)
          return () => machine.hasPower && restart(machine)
        })
      case 'power':
        return on(fault.machine, machine => {
          world.cutPower(machine)
          return () => restart(machine)
        })
      case 'blackout': {
        const struck = fault.group.flatMap(position => world.machines[position] ?? [])
        for (const machine of struck) world.cutPower(machine)
        for (const machine of struck) timeline.plan(world.rng.between(1, fault.forMs), () => restart(machine))
        return () => undefined
      }
      case 'stop':
        return on(fault.machine, machine => {
          world.stop(machine)
          return () => machine.hasPower && restart(machine)
        })
      case 'pause':
        return on(fault.machine, machine => freeze(machine, fault.isSuspended))
      case 'strike':
        armed.add(fault)
        return () => armed.delete(fault)
      case 'hunt': {
        hunts.add(fault)
        const repeat = (): void => {
          if (!hunts.has(fault)) return
          const leader = world.leader()
          if (leader !== null) hunt(leader, fault)
          timeline.plan(world.rng.between(1, HUNT_EVERY_MS_MAX), repeat)
        }
        repeat()
        return () => hunts.delete(fault)
      }
      case 'regroup': {
        regroups.add(fault)
        const repeat = (): void => {
          if (!regroups.has(fault)) return
          for (const machine of world.machines)
            if (machine.node?.consensus.status().role === 'leader') regroup(machine)
          timeline.plan(world.rng.between(1, 2 * fault.paceMs), repeat)
        }
        repeat()
        return () => regroups.delete(fault)
      }
      case 'partition': {
        const leader = fault.withLeader ? world.leader() : null
        const group = new Set(fault.group.map(position => world.machines[position]?.id ?? ''))
        if (leader !== null) group.add(leader.id)
        return network.part({ group, isOneWay: fault.isOneWay })
      }
      case 'network':
        return network.addImpairment(fault)
      case 'slow-disk':
        return on(fault.machine, machine => {
          machine.disk.setSlowness(machine.diskFactor * fault.factor)
          return () => machine.disk.setSlowness(machine.diskFactor)
        })
      case 'full-disk':
        return on(fault.machine, machine => {
          machine.disk.setFull(true)
          return () => machine.disk.setFull(false)
        })
      case 'skew':
        world.machines[fault.machine]?.clock.setSkew(fault.skewMs)
        return () => undefined
      case 'container':
        return on(fault.machine, machine => {
          const running = machine.host.containers().filter(({ state }) => state.state === 'running')
          if (running.length > 0) machine.host.kill(world.rng.pick(running).state.key, 137)
          return () => undefined
        })
      case 'engine':
        return on(fault.machine, machine => {
          machine.host.setAvailable(false)
          return () => machine.host.setAvailable(true)
        })
    }
  }

  for (const fault of faults) {
    timeline.plan(fault.atMs, () => {
      if (isOver) return
      trace.event('fault', describeFault(fault))
      const end = begin(fault)
      timeline.plan(fault.forMs, () => {
        trace.event('fault', `over: ${fault.type}`)
        end()
      })
    })
  }

  return {
    moment(moment, machine) {
      if (moment === 'election') readFromOldLeaders(machine)
      if (moment === 'election' && regroups.size > 0) regroup(machine)
      const [first] = hunts
      if (moment === 'election' && first !== undefined) hunt(machine, first)
      const strike = [...armed].find(candidate => candidate.moment === moment)
      if (strike === undefined || !world.rng.chance(strike.rate)) return
      const { program } = machine
      const awayMs = world.rng.between(1, strike.awayMsMax)
      // Wait until after the current event, so that the machine finishes its current step.
      timeline.plan(0, () => {
        if (machine.program !== program || isOver) return
        trace.event('fault', `takes ${machine.name} down at the moment ${moment}, for ${awayMs} ms`)
        if (strike.isPowerCut) world.cutPower(machine)
        else world.kill(machine)
        timeline.plan(awayMs, () => restart(machine))
      })
    },
    end() {
      isOver = true
      armed.clear()
      hunts.clear()
      regroups.clear()
      network.clear()
      for (const machine of world.machines) {
        machine.disk.setSlowness(machine.diskFactor)
        machine.disk.setFull(false)
        machine.host.setAvailable(true)
        if (machine.isPaused) unfreeze(machine)
        restart(machine)
      }
    },
  }
}
