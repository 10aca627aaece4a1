/** A workload's pod template history, which Kubernetes exposes as ReplicaSets or ControllerRevisions. Pure. */
import {
  canonicalText,
  hashText,
  type Manifests,
  memoized,
  type Pod,
  type PodTemplate,
  revisionOf,
  type Workload,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { renderDocument, type Translation } from '../../../../api/manifests/shared-workload.ts'
import { objectNameOf } from './workloads.ts'

export type Revision = {
  /** The revision number that users see. It increases with each change. */
  readonly number: number
  /** The workload's name and the template hash, such as `web-6c8f5b7d9`. */
  readonly name: string
  readonly hash: string
  readonly isCurrent: boolean
  readonly createdAtMs: number
  readonly row: { readonly spec: WorkloadSpec; readonly manifests?: Manifests }
}

/** Has no vowels or vowel-like digits, so that a hash cannot spell a word. */
const LETTERS = 'bcdfghjklmnpqrstvwxz2456789'

/** Deterministic: equal templates have the same hash on every node. */
const templateHashOf = memoized((pod: PodTemplate): string => {
  const digits = String(hashText(canonicalText(pod), 0))
  return [...digits].map(digit => LETTERS[digit.charCodeAt(0) % LETTERS.length]).join('')
})

export const revisionNameOf = (workload: Workload, pod: PodTemplate = workload.spec.pod): string =>
  `${objectNameOf(workload)}-${templateHashOf(pod)}`

/** Returns the revisions oldest first. The last one is the current revision. */
export const revisionsOf = (workload: Workload): readonly Revision[] => {
  const { versions = [], createdAtMs = 0 } = workload
  return [...versions, workload].map(version => {
    const { spec, generation, origin } = version
    return {
      number: generation,
      name: revisionNameOf(workload, spec.pod),
      hash: templateHashOf(spec.pod),
      isCurrent: version === workload,
      createdAtMs: origin?.atMs ?? createdAtMs,
      row: version,
    }
  })
}

/** Renders the workload's manifest as of this revision. */
export const documentOf = (translation: Translation, { row }: Revision): JsonMap =>
  renderDocument(translation, row) as JsonMap

/** The hash of the pod's template. Null if the template is no longer in the history. */
export const hashOfPod = (workload: Workload, { generation }: Pick<Pod, 'generation'>): string | null => {
  const template =
    revisionOf(workload, generation)?.pod ??
    workload.versions?.find(one => one.generation === generation || one.resumed?.includes(generation))?.spec
      .pod
  return template === undefined ? null : templateHashOf(template)
}
