/**
 * Units that an earlier version stored. Today's rules translate the same lines into another spec, and the difference would be shown as a change
 * by another client (manifests/shared-workload.ts). So such a document counts as asking for what it has, until a client starts or changes the unit. Pure.
 */
import type { PlacePolicy, WorkloadSpec } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitUndefined } from '../../../api/manifests/json.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { REVISION } from './document.ts'
import { writePlace } from './place.ts'

export const isOfEarlierRules = (document: Json): boolean =>
  mapOf(document).order !== undefined && mapOf(document).revision === undefined

/** The document asks for today's translation. */
export const withPresentRules = (document: JsonMap): JsonMap =>
  isOfEarlierRules(document) ? { ...document, revision: REVISION } : document

const NEW_SPECIFIER = /%[fDhsuUgG]/
/** What `docker run` reads differently today: further specifiers, `-e NAME`, and a signal for `$MAINPID`. */
const CHANGED_IN_CONTAINERS = /%[fDhsuUgG]|(?:-e|--env)[ =]\w{1,256}[ "]|MAINPID/

/** The parts whose rules have changed come from `stored`. In the others, changes by other clients are still shown. */
const combine = (document: Json, asked: WorkloadSpec, stored: WorkloadSpec): WorkloadSpec => {
  const lines = JSON.stringify(mapOf(document, 'sections', 'Service'))
  const [own, container] = [asked.pod.containers[0]!, stored.pod.containers[0]!]
  const isAlike = own.image !== null && container.image !== null && !CHANGED_IN_CONTAINERS.test(lines)
  const env =
    own.image === null && container.image === null && !NEW_SPECIFIER.test(lines) ? own.env : container.env
  return {
    ...stored,
    pod: isAlike ? asked.pod : { ...stored.pod, containers: [{ ...container, env }] },
    place: { ...stored.place, constraints: asked.place.constraints },
    restart: /"on-(?:ab|watchdog)/.test(lines) ? stored.restart : asked.restart,
  }
}

/** A line of Conflicts with several units was one pattern, and units could be rebalanced. */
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
    // Only what a unit can describe: the rest belongs to other clients.
    const described = read(write(current), current)
    stored = { ...described, place: describedPlace(described.place, current.place) }
    return combine(document, read(document, current), stored)
  } catch (thrown) {
    // Today's limits reject the unit.
    if (thrown instanceof Failure) return stored
    throw thrown
  }
}
