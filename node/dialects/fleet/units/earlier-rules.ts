/**
 * Compatibility with units that an earlier version stored. The current rules translate the same unit into a different
 * spec, and the difference would look like a change by another client (shared-workload.ts). So such a document is taken to
 * describe the stored spec, until a client starts or changes the unit. Pure.
 */

import type { PlacePolicy, WorkloadSpec } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitUndefined } from '../../../api/manifests/json.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { writePlace } from './service/place.ts'
import { REVISION } from './syntax/document.ts'

export const usesEarlierRules = (document: Json): boolean =>
  mapOf(document).order !== undefined && mapOf(document).revision === undefined

/** Marks a document so that the current rules translate it. */
export const withCurrentRules = (document: JsonMap): JsonMap =>
  usesEarlierRules(document) ? { ...document, revision: REVISION } : document

const NEW_SPECIFIER = /%[fDhsuUgG]/
/** Matches what now translates differently in `docker run`: new specifiers, `-e NAME`, and a signal for `$MAINPID`. */
const CHANGED_IN_CONTAINERS = /%[fDhsuUgG]|(?:-e|--env)[ =]\w{1,256}[ "]|MAINPID/

/**
 * Takes the parts whose rules have changed from `stored`, and the rest from `translated`, where changes by other
 * clients remain visible.
 */
const combine = (document: Json, translated: WorkloadSpec, stored: WorkloadSpec): WorkloadSpec => {
  const lines = JSON.stringify(mapOf(document, 'sections', 'Service'))
  const [own, container] = [translated.pod.containers[0]!, stored.pod.containers[0]!]
  const isAlike = own.image !== null && container.image !== null && !CHANGED_IN_CONTAINERS.test(lines)
  const env =
    own.image === null && container.image === null && !NEW_SPECIFIER.test(lines) ? own.env : container.env
  return {
    ...stored,
    pod: isAlike ? translated.pod : { ...stored.pod, containers: [{ ...container, env }] },
    place: { ...stored.place, constraints: translated.place.constraints },
    restart: /"on-(?:ab|watchdog)/.test(lines) ? stored.restart : translated.restart,
  }
}

/**
 * Earlier versions read a Conflicts line with several units as one pattern, and allowed rebalancing. Keeps both as they
 * are stored.
 */
const describedPlace = (described: PlacePolicy, current: PlacePolicy): PlacePolicy => {
  const { rebalance: _rebalance, podAffinity: _podAffinity, ...rest } = described
  const podAffinity = current.podAffinity?.filter(
    each => Object.keys(writePlace({ ...current, constraints: [], podAffinity: [each] })).length > 0,
  )
  return { ...rest, ...omitUndefined({ rebalance: current.rebalance, podAffinity }) }
}

export const readByEarlierRules = (
  document: Json,
  current: WorkloadSpec,
  { read, write }: Pick<Translation, 'read' | 'write'>,
): WorkloadSpec => {
  let stored = current
  try {
    // A round trip keeps only what a unit can describe. The other fields belong to other clients.
    const described = read(write(current), current)
    stored = { ...described, place: describedPlace(described.place, current.place) }
    return combine(document, read(document, current), stored)
  } catch (thrown) {
    // The current limits reject the unit.
    if (thrown instanceof Failure) return stored
    throw thrown
  }
}
