/** Sends false suspicions in the name of one member, in addition to that member's real gossip. */
import type { Rumor } from '../../../gossip/index.ts'
import type { Prng } from '../../harness/prng.ts'
import type { World } from '../world/world.ts'

const SEND_EVERY_MS = 100
const DELAY_MS_MAX = 40

/** Runs for `forMs`. The network is slowed down meanwhile, so that refutations take longer. */
export const spreadFalseSuspicions = (world: World, rng: Prng, forMs: number): void => {
  const { timeline, machines } = world
  const liar = rng.pick(machines)
  const endMs = timeline.nowMs() + forMs
  const endDelays = world.network.addImpairment({ dropRate: 0, duplicateRate: 0, delayMsMax: DELAY_MS_MAX })
  timeline.plan(forMs, endDelays)
  world.trace.event('fault', `${liar.name} sends false suspicions`)
  const repeat = (): void => {
    const others = machines.filter(machine => machine !== liar)
    const { program } = liar
    if (program?.node == null || others.length === 0 || timeline.nowMs() >= endMs) return
    const victim = rng.pick(others)
    const truth = program.node.members().find(({ id }) => id === victim.id)
    if (truth !== undefined) {
      const state = rng.pick(['suspect', 'dead'] as const)
      const rumor: Rumor = { member: { ...truth, state }, by: liar.id, isRefused: rng.chance(0.5) }
      // Usually hide the rumor from the victim, which would refute it.
      if (rng.chance(0.2)) program.transport.publish('rumors', rumor)
      for (const { id } of others)
        if (id !== victim.id) program.transport.send(id, 'swim', { type: 'gossip', rumors: [rumor] })
    }
    timeline.plan(SEND_EVERY_MS, repeat)
  }
  repeat()
}
