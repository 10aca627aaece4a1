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
 * The stages run one after another, because list commands show what all groups have created, and `prune` removes it.
 * The groups within a stage do not interfere. Swarm is in the last stage, because a real engine responds differently to
 * some requests once it is in a swarm. It runs alone, because its tasks would be rebalanced, and listed twice, when other
 * groups remove containers.
 */
export const STAGES: readonly (readonly Group[])[] = [
  [SYSTEM],
  [CONTAINERS],
  [STREAMS, NETWORKS, VOLUMES],
  [CLASSIC, COMPOSE_PLUGIN],
  [IMAGES, COMPOSE],
  [SWARM],
]
