/** A user who deploys the database, and promotes and moves its volumes. Each command is based on one node's replica, which may be outdated. */
import {
  findVolumeGroup,
  type VolumePolicy,
  volumeRefOf,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { listPromotions } from '../../../scheduler/rules/volumes/promotion.ts'
import type { Prng } from '../../harness/prng.ts'
import { STUBBORN_IMAGE } from '../behaviors.ts'
import { web } from '../scenario.ts'
import type { World } from '../world/world.ts'
import type { Database } from './database.ts'

/** Every database has this volume. Some have a second one. */
export const VOLUME = 'data'
const RETRY_MS = 700

export const drawWorkload = (rng: Prng, names: readonly string[], policy: VolumePolicy): WorkloadSpec => {
  const spec = web(1, rng.chance(0.5) ? STUBBORN_IMAGE : 'registry/db:1')
  const mounts = names.map(volume => ({ path: `/${volume}`, source: { volume } }))
  return {
    ...spec,
    name: 'db',
    pod: {
      ...spec.pod,
      containers: spec.pod.containers.map(one => ({ ...one, mounts })),
      stopGraceMs: 2_000,
    },
    // A volume without a policy is copied too, because it is in the group.
    volumePolicies: names
      .filter(name => name === VOLUME || rng.chance(0.7))
      .map(volume => ({ volume, policy })),
    ...(rng.chance(0.5) ? { unreachable: { stopAfterMs: rng.between(3_000, 8_000) } } : {}),
  }
}

const readGroup = (world: World, rng: Prng) => {
  const { node, clock } = rng.pick(world.machines)
  const state = node?.consensus.state()
  const group = state && findVolumeGroup(state, VOLUME)
  return state && group
    ? { state, group, volumes: group.volumes.map(volumeRefOf), atMs: clock.wallMs() }
    : null
}

export const requestMove = (world: World, rng: Prng): void => {
  const found = readGroup(world, rng)
  if (found === null) return
  const { group, volumes, atMs } = found
  const to = rng.pick(world.machines.filter(({ id }) => id !== group.owner)).id
  void world.writeClient.write({ type: 'volume/Move', volumes, to, atMs })
}

/** Requests a promotion until one is accepted, without waiting for the fencing. The returned function gives up. */
export const keepPromoting = (world: World, rng: Prng, database: Database): (() => void) => {
  const isForced = rng.chance(0.3)
  let isOver = false
  const attempt = async (): Promise<void> => {
    if (isOver) return
    const found = readGroup(world, rng)
    const promotions = found === null ? [] : listPromotions(found.state, found.group, found.atMs)
    if (found !== null && promotions.length > 0) {
      const { node, copy } = rng.pick(promotions)
      const { volumes, atMs } = found
      const consent = database.consent()
      const command = {
        type: 'volume/Promote',
        volumes,
        to: node.id,
        copyId: copy.id,
        isForced,
        atMs,
      } as const
      const outcome = await world.writeClient.write(command, undefined, world.leader() ?? undefined)
      if (outcome?.ok === true) return
      if (outcome !== null) consent.withdraw()
    }
    world.timeline.plan(RETRY_MS, () => void attempt())
  }
  world.timeline.plan(rng.between(0, 10_000), () => void attempt())
  return () => {
    isOver = true
  }
}
