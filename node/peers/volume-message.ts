/** The schemas of the peer messages about volumes. */
import { either, fields, number, only, orNull, type ShapeOf, text } from './shape.ts'

export const volumeQuestion = either(
  /** The response is `volumes`. `isQuick` skips measuring their sizes. */
  fields({ action: only('list') }, { isQuick: only(true) }),
  /** The response is `volume`. For `read`, a tar archive precedes it as `bytes`. */
  fields({ action: only('read', 'remove', 'confirm'), name: text }),
)

export const volumeHere = fields({ name: text, bytes: orNull(number) }, { path: text })

export type VolumeQuestion = ShapeOf<typeof volumeQuestion>
export type VolumeHere = ShapeOf<typeof volumeHere>
