/** Every command that is compared with a real engine. */
import type { Group } from '../command.ts'
import { CLASSIC } from './groups/classic.ts'
import { COMPOSE } from './groups/compose.ts'
import { COMPOSE_PLUGIN } from './groups/compose-plugin.ts'
import { CONTAINERS } from './groups/containers.ts'
import { IMAGES } from './groups/images.ts'
import { NETWORKS, VOLUMES } from './groups/networks.ts'
import { STREAMS } from './groups/streams.ts'
import { SWARM } from './groups/swarm.ts'
import { SYSTEM } from './groups/system.ts'

/**
 * One stage after another, because lists show what all groups have made, and `prune` removes it. The groups of a stage do not notice each
 * other. The swarm is in the last one, because a real engine answers some questions otherwise once it is in one.
 */
export const STAGES: readonly (readonly Group[])[] = [
  [SYSTEM],
  [CONTAINERS],
  [STREAMS, NETWORKS, VOLUMES],
  [CLASSIC, COMPOSE_PLUGIN],
  [IMAGES, COMPOSE, SWARM],
]
