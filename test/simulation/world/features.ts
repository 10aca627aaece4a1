/** Optional features that only some runs exercise, because they make a run slower. */
import type { Prng } from '../../harness/prng.ts'

export type Features = {
  /** Clients move volumes to other nodes. They never remove a volume, or reassign one without its data. */
  readonly hasVolumeMoves: boolean
  /** Pods use a secret that changes. */
  readonly hasSecrets: boolean
  /** How many images fit on each disk. If set, the log also pins image digests. Null if images use no disk space. */
  readonly imagesMax: number | null
  /** Workloads have services, and some scale to zero when idle. */
  readonly hasServices: boolean
  /** Many containers fail to start, so some updates fail. */
  readonly hasBadStarts: boolean
}

export const NO_FEATURES: Features = {
  hasVolumeMoves: false,
  hasSecrets: false,
  imagesMax: null,
  hasServices: false,
  hasBadStarts: false,
}

/** The share of seeds that draw volume moves, secrets and small disks. */
const FEATURES_RATE = 0.25
/** The probability of each of those features within such a seed. */
const FEATURE_RATE = 0.6
export const IMAGES_MAX = 4
/** The share of the remaining seeds that have services. */
const SERVICES_RATE = 0.1
/** The share of all seeds that have `hasBadStarts`. */
const BAD_STARTS_RATE = 0.2

export const drawFeatures = (rng: Prng): Features => {
  const hasBadStarts = rng.fork('bad starts').chance(BAD_STARTS_RATE)
  if (!rng.chance(FEATURES_RATE))
    return { ...NO_FEATURES, hasBadStarts, hasServices: rng.fork('networks').chance(SERVICES_RATE) }
  return {
    hasBadStarts,
    hasVolumeMoves: rng.chance(FEATURE_RATE),
    hasSecrets: rng.chance(FEATURE_RATE),
    imagesMax: rng.chance(FEATURE_RATE) ? IMAGES_MAX : null,
    hasServices: false,
  }
}
