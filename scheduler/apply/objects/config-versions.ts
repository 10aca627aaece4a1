/** The version history of a config. Each change of the data adds a version, which a client can restore. */

import type { ConfigVersion } from '../../model/config.ts'
import type { ClusterObject, ObjectSpec } from '../../model/object.ts'
import { isSame } from '../../primitives/canonical.ts'
import type { ApplyContext } from '../step.ts'

const VERSIONS_MAX = 10
/** The maximum total length of all versions, in characters. The newest version is always retained. */
const VERSIONS_LENGTH_MAX = 1024 * 1024

/** Returns the `versions` field after a write. The result is empty if the history is unchanged. */
export const versionsAfter = (
  before: ClusterObject | undefined,
  next: ObjectSpec,
  { atMs }: ApplyContext,
): Pick<ClusterObject, 'versions'> => {
  if (before?.spec.type !== 'config' || next.type !== 'config') return {}
  const { versions = [], spec } = before
  if (isSame(spec.data, next.data)) return {}
  const number = (versions.at(-1)?.number ?? 0) + 1
  return { versions: trimVersions([...versions, { number, endedAtMs: atMs, data: spec.data }]) }
}

const trimVersions = (versions: readonly ConfigVersion[]): readonly ConfigVersion[] => {
  let length = 0
  const older = versions.toReversed().findIndex(({ data }, position) => {
    for (const [key, value] of Object.entries(data)) length += key.length + value.length
    return position === VERSIONS_MAX || (position > 0 && length > VERSIONS_LENGTH_MAX)
  })
  return older < 0 ? versions : versions.slice(versions.length - older)
}
