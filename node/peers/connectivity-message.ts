/** The peer messages of the connectivity check. */
import { fields, flag, list, number, orNull, type ShapeOf, text, when } from './shape.ts'

const ECHO_LENGTH_MAX = 256 * 1024
const PROBES_MAX = 1_000
const PROGRAMS_MAX = 16

/** The result of one node probing one peer. */
const probe = fields({
  /** The peer's name. */
  node: text,
  /** The round-trip time of a small message. Null if there was no response, in which case `why` has the reason. */
  tookMs: orNull(number),
  /**
   * Whether a large message was echoed intact. Null if that is unknown, because the small message or the connection
   * failed.
   */
  passesLarge: orNull(flag),
  why: orNull(text),
})

export const report = fields(
  {
    /** The MTU of the interface that has the node's address, or null if unknown. */
    mtu: orNull(number),
    /** The probe results, one per peer. */
    sights: list(probe, PROBES_MAX),
  },
  {
    /** The node's longest recent event loop lag. Older versions omit it. */
    lagMs: number,
    /** The programs for backups and standby copies that the node lacks. Older versions omit it. */
    lacks: list(text, PROGRAMS_MAX),
  },
)

export const echo = fields({
  text: when((value): value is string => typeof value === 'string' && value.length <= ECHO_LENGTH_MAX),
})

export type PeerConnectivity = ShapeOf<typeof probe>
export type ConnectivityReport = ShapeOf<typeof report>
