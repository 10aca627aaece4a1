/**
 * Cluster membership and failure detection: SWIM (Das et al. 2002) with the Lifeguard extensions (Dadgar et al. 2018),
 * as a state machine without IO.
 *
 * Each node pings its neighbours in turn. If a ping gets no ack, other members ("helpers") probe the target indirectly.
 * If those probes fail too, the target becomes suspect, and is declared dead unless it refutes the suspicion in time by
 * raising its incarnation number. State changes spread as rumours, by pub/sub and piggybacked on other messages, and
 * periodic anti-entropy repairs what was missed. So the load on a node does not grow with the cluster. Gossip decides
 * only who is alive: the roster (who is a member at all) comes from the Raft log.
 */
export type { Effects, Fact, Timer } from './effects.ts'
export type { Input } from './input.ts'
export type { Member, MemberState, NodeId } from './member.ts'
export { isMessage, isRumor, type Message, type Rumor } from './message.ts'
export { FULL_MESH_MAX } from './neighbours.ts'
export { lan, local, type Options } from './options.ts'
export type { SuspicionStatus, SwimStatus } from './status.ts'
export { Swim } from './swim.ts'
