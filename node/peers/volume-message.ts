/** The schemas of the peer messages about volumes. */
import { either, fields, flag, list, number, only, orNull, type ShapeOf, text } from './shape.ts'

const storeQuestion = either(
  /** The response is `volumes`. `isQuick` skips measuring their sizes. */
  fields({ action: only('list') }, { isQuick: only(true) }),
  /** The response is `volume`. For `read`, a tar archive precedes it as `bytes`. */
  fields({ action: only('read', 'remove', 'confirm'), name: text }),
)

/** Added in protocol 5. */
const replicationQuestion = either(
  either(
    /**
     * `offer` asks whether the node can use rsync, and the response is `volumeOffer`. `progress` asks the target of a
     * move, and the response is `volumeProgress`. `verify` fails unless the node has the volume's current files.
     */
    fields({ action: only('offer', 'progress', 'verify'), name: text }),
    /** The response is `volumeSides`. */
    fields({ action: only('listAside') }),
  ),
  either(
    fields({ action: only('removeAside'), name: text, label: text }),
    /** Asks whether the node still has the files that a restore replaced after `sinceMs`. The response is `volume`. */
    fields({ action: only('confirmReplaced'), name: text, sinceMs: number }),
  ),
)

export const volumeQuestion = either(storeQuestion, replicationQuestion)

export const replicationReplies = {
  /** `problem` says why the node cannot use rsync. `history` is as in the response `volume`. */
  volumeOffer: fields({ problem: orNull(text), history: list(text) }),
  volumeProgress: fields({ bytes: number, isFetchingImages: flag }),
  volumeSides: fields({ sides: list(fields({ name: text, label: text, path: text, atMs: number })) }),
}

export const volumeHere = fields({ name: text, bytes: orNull(number) }, { path: text })

export type VolumeQuestion = ShapeOf<typeof volumeQuestion>
export type ReplicationQuestion = ShapeOf<typeof replicationQuestion>
export type VolumeHere = ShapeOf<typeof volumeHere>
