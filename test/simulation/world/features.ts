/** What some runs have and others lack. Such runs take longer. */
import type { Prng } from '../../harness/prng.ts'

export type Features = {
  /** Clients move volumes to other nodes. They neither remove any, nor put one elsewhere without its files. */
  readonly hasVolumeMoves: boolean
  /** Pods use a secret that changes. */
  readonly hasSecrets: boolean
  /** The log names the digests of images, and the disk of each machine holds so many. Null: they take no room. */
  readonly imagesMax: number | null
  /** Workloads have services, and some sleep when nobody uses them. */
  readonly hasServices: boolean
  /** Many containers are refused at their start, so some updates fail. */
  readonly hasBadStarts: boolean
}

export const NO_FEATURES: Features = {
  hasVolumeMoves: false,
  hasSecrets: false,
  imagesMax: null,
  hasServices: false,
  hasBadStarts: false,
}

/** The share of seeds that have any. */
const FEATURES_RATE = 0.25
/** There, the share of each. */
const FEATURE_RATE = 0.6
export const IMAGES_MAX = 4
/** The share of the other seeds. */
const SERVICES_RATE = 0.1
/** The share of all seeds. */
const BAD_STARTS_RATE = 0.2

export const drawFeatures = (dice: Prng): Features => {
  const hasBadStarts = dice.fork('bad starts').chance(BAD_STARTS_RATE)
  if (!dice.chance(FEATURES_RATE))
    return { ...NO_FEATURES, hasBadStarts, hasServices: dice.fork('networks').chance(SERVICES_RATE) }
  return {
    hasBadStarts,
    hasVolumeMoves: dice.chance(FEATURE_RATE),
    hasSecrets: dice.chance(FEATURE_RATE),
    imagesMax: dice.chance(FEATURE_RATE) ? IMAGES_MAX : null,
    hasServices: false,
  }
}
