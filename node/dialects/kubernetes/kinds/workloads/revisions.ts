/** The pod templates that a workload has had. Kubernetes keeps each as an object: a ReplicaSet or a ControllerRevision. Pure. */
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
  /** It grows with each change. People name revisions by it. */
  readonly number: number
  /** `web-6c8f5b7d9` */
  readonly name: string
  readonly hash: string
  readonly isPresent: boolean
  readonly createdAtMs: number
  readonly row: { readonly spec: WorkloadSpec; readonly manifests?: Manifests }
}

/** No vowels, and no digits that look like them, so that no hash is a word. */
const LETTERS = 'bcdfghjklmnpqrstvwxz2456789'

/** The same on every node, and for equal templates. */
const templateHashOf = memoized((pod: PodTemplate): string => {
  const digits = String(hashText(canonicalText(pod), 0))
  return [...digits].map(digit => LETTERS[digit.charCodeAt(0) % LETTERS.length]).join('')
})

export const revisionNameOf = (workload: Workload, pod: PodTemplate = workload.spec.pod): string =>
  `${objectNameOf(workload)}-${templateHashOf(pod)}`

/** Oldest first. The last one is the present one. */
export const revisionsOf = (workload: Workload): readonly Revision[] => {
  const { versions = [], createdAtMs = 0 } = workload
  return [...versions, workload].map(version => {
    const { spec, generation, origin } = version
    return {
      number: generation,
      name: revisionNameOf(workload, spec.pod),
      hash: templateHashOf(spec.pod),
      isPresent: version === workload,
      createdAtMs: origin?.atMs ?? createdAtMs,
      row: version,
    }
  })
}

/** Its document of that time. */
export const documentOf = (translation: Translation, { row }: Revision): JsonMap =>
  renderDocument(translation, row) as JsonMap

/** Null: its template is no longer known. */
export const hashOfPod = (workload: Workload, { generation }: Pick<Pod, 'generation'>): string | null => {
  const template =
    revisionOf(workload, generation)?.pod ??
    workload.versions?.find(one => one.generation === generation || one.resumed?.includes(generation))?.spec
      .pod
  return template === undefined ? null : templateHashOf(template)
}
