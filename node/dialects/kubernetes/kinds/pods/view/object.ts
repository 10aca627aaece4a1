/** Renders a Tutti pod as a Kubernetes Pod object. */
import {
  isEnded,
  memoized,
  type Pod,
  type PodTemplate,
  type Revision,
  revisionOf,
  STOP_GRACE_MS,
  type State,
  type Workload,
  type WorkloadSpec,
} from '../../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { fieldTable } from '../../../../../api/manifests/fields.ts'
import { type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import { mergeRules } from '../../../../../api/manifests/merge.ts'
import { renderDocument, type Translation } from '../../../../../api/manifests/shared-workload.ts'
import { DIALECT, type KubernetesObject, type Metadata } from '../../../core/object.ts'
import { timeOf, withOutput } from '../../../core/row-metadata.ts'
import { ownerOfPod } from '../../controllers/pod-owner.ts'
import { withAdmitted } from '../../pod-spec/admitted.ts'
import { podWithDefaults, templateWithDefaults } from '../../pod-spec/defaults.ts'
import { readTemplate, TEMPLATE_RULES, withVolumeNames, writeTemplate } from '../../pod-spec/template.ts'
import { TEMPLATE_FIELDS } from '../../pod-spec/template-fields.ts'
import { PODS } from '../bare/translation.ts'
import { withDebuggers } from './debuggers.ts'
import { isBare, type PodView } from './pod-views.ts'
import { podStatus } from './status.ts'

type Template = { readonly metadata: JsonMap; readonly spec: JsonMap }

const BASE_SPEC: Omit<WorkloadSpec, 'pod' | 'place' | 'restart'> = {
  name: '',
  kind: 'service',
  count: 1,
  update: { parallelism: 1, order: 'stop-first' },
}

/** A translation for a pod template alone, without its controller's fields. */
const TEMPLATES: Translation = {
  name: DIALECT,
  fields: fieldTable(TEMPLATE_FIELDS),
  rules: mergeRules(TEMPLATE_RULES),
  read: (document, current) => ({ ...BASE_SPEC, ...readTemplate(new DocumentReader(document), current) }),
  write: spec => writeTemplate(spec),
  repair: (merged, written) => withVolumeNames(merged as JsonMap, written as JsonMap),
}

/**
 * Extracts the pod template from a stored manifest. A CronJob nests it in `jobTemplate`, and a bare pod is its own
 * template.
 */
const templateIn = (text: string): JsonMap => {
  const document = JSON.parse(text) as JsonMap
  const spec = (document.spec ?? {}) as JsonMap
  const job = ((spec.jobTemplate ?? {}) as JsonMap).spec as JsonMap | undefined
  const { metadata = {}, spec: pod = {} } = (spec.template ?? job?.template ?? document) as JsonMap
  const { labels = {}, annotations = {} } = metadata as JsonMap
  return { metadata: { labels, annotations }, spec: pod }
}

/** Caches rendered templates, which many pods share. */
const templatesOf = memoized((_: Workload) => new WeakMap<PodTemplate, Template>())

const templateOf = (workload: Workload, generation: number): Template => {
  const revision: Revision = revisionOf(workload, generation) ?? {
    generation,
    pod: workload.spec.pod,
    restart: workload.spec.restart,
  }
  const cache = templatesOf(workload)
  const template = cache.get(revision.pod) ?? renderTemplate(workload, revision)
  cache.set(revision.pod, template)
  return template
}

const renderTemplate = ({ spec, manifests }: Workload, { pod, restart }: Revision): Template => {
  const text = manifests?.[DIALECT]
  const row = {
    spec: { ...spec, pod, restart },
    ...(text === undefined ? {} : { manifests: { [DIALECT]: JSON.stringify(templateIn(text)) } }),
  }
  return templateWithDefaults(renderDocument(TEMPLATES, row) as JsonMap) as Template
}

type Identity = { readonly row: Workload | Pod; readonly part: string }
type Document = { readonly metadata: Partial<Metadata>; readonly spec: JsonMap }

const documentOf = ({ workload, pod }: PodView): Document => {
  if (workload === null) {
    const containers = pod!.containers.map(({ name, image }) => ({ name, image: image ?? '' }))
    return { metadata: {}, spec: { containers } }
  }
  // A bare pod has no template, so render its whole manifest.
  if (isBare(workload)) return renderDocument(PODS, workload) as Document
  return templateOf(workload, pod?.generation ?? workload.generation)
}

const withDefaults = (document: Document): Document => {
  const { spec, ...others } = podWithDefaults(document as JsonMap) as Document
  return { ...others, spec: withAdmitted(spec) }
}

/** Caches the defaulted pod document by workload generation. All pods of a generation share it. */
const documentsOf = memoized((_: Workload) => new Map<number, Document>())

const completeDocumentOf = (view: PodView): Document => {
  const { workload, pod } = view
  if (workload === null) return withDefaults(documentOf(view))
  const generation = pod?.generation ?? workload.generation
  const documents = documentsOf(workload)
  const document = documents.get(generation) ?? withDefaults(documentOf(view))
  documents.set(generation, document)
  return document
}

/**
 * The deletion fields of a terminating pod. A bare pod counts as terminating only when its workload is being deleted.
 */
const deletionOf = (
  { pod, workload, isLeaving }: PodView,
  { finalizers = [] }: Partial<Metadata>,
): Partial<Metadata> => {
  const isRetired = workload?.stopped === true && (workload.spec.ttlAfterEndMs === 0 || finalizers.length > 0)
  const isStopping = pod !== null && pod.desired === 'stopped' && !isEnded(pod.state)
  // A bare pod that is only being replaced, after an update or on another node, is not terminating.
  if (!(workload !== null && isBare(workload) && !isLeaving ? isRetired : isStopping)) return {}
  const template = pod && revisionOf(workload ?? undefined, pod.generation)?.pod
  const graceMs = pod?.stopGraceMs ?? template?.stopGraceMs ?? STOP_GRACE_MS
  const sinceMs = pod?.stateChangedAtMs ?? workload?.modifiedAtMs ?? 0
  return {
    deletionTimestamp: timeOf(sinceMs + graceMs),
    deletionGracePeriodSeconds: Math.ceil(graceMs / 1_000),
  }
}

/** The inputs from which the pod's UID is derived. A bare pod keeps its UID when it is rescheduled to another node. */
export const identityOf = ({ workload, pod, slot }: PodView): Identity => {
  const isBarePod = workload !== null && isBare(workload)
  return {
    row: isBarePod || pod === null ? workload! : pod,
    part: isBarePod ? 'pods' : `pods/${pod?.id ?? slot}`,
  }
}

export const podObject = (state: State, view: PodView): KubernetesObject => {
  const { namespace, name, workload, pod } = view
  const document = completeDocumentOf(view)
  const node = pod === null ? undefined : state.nodes.get(pod.node)
  const owner = workload && pod && ownerOfPod(state, workload, pod)
  const metadata = {
    ...document.metadata,
    ...(owner && { labels: { ...document.metadata.labels, ...owner.labels } }),
    ...(owner?.reference && { ownerReferences: [owner.reference] }),
    name,
    namespace,
    ...deletionOf(view, document.metadata),
  }
  const { row, part } = identityOf(view)
  const revision = pod === null ? null : revisionOf(workload ?? undefined, pod.generation)
  return withDebuggers(state, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: withOutput(state, metadata, row, part),
    spec: { ...document.spec, ...omitEmpty({ nodeName: node?.name }) },
    status: podStatus(view, revision, node),
  })
}
