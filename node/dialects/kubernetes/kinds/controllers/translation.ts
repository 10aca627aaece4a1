/**
 * Builds a controller kind's `Translation`, the two-way mapping between its manifest and a Tutti workload spec. Pure.
 */

import { memoized, type UpdatePolicy, type WorkloadSpec } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Field, fieldTable } from '../../../../api/manifests/fields.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../../api/manifests/json.ts'
import { type MergeRule, mergeRules } from '../../../../api/manifests/merge.ts'
import type { Translation } from '../../../../api/manifests/shared-workload.ts'
import { DIALECT } from '../../core/object.ts'
import { below, METADATA_FIELDS, readMetadata, writeMetadata } from '../pod-spec/metadata-fields.ts'
import { readTemplate, TEMPLATE_RULES, writeTemplate } from '../pod-spec/template.ts'
import { TEMPLATE_FIELDS } from '../pod-spec/template-fields.ts'

/** The fields of a workload spec that come from the manifest's `spec`. */
export type ControllerSpec = Omit<WorkloadSpec, 'name' | 'labels'>

type Parts = {
  /** How each field is handled, by path relative to `spec`. */
  readonly fields: Readonly<Record<string, Field>>
  readonly rules?: Readonly<Record<string, MergeRule>>
  /** The path of the pod template relative to `spec`. Defaults to `template`. */
  readonly templatePath?: string
  /** `name` is the object's `metadata.name`. */
  read(spec: DocumentReader, current: WorkloadSpec | null, name: string): ControllerSpec
  /** Null and empty values in the result are omitted from the manifest. */
  write(workload: WorkloadSpec): Readonly<Record<string, Json | undefined>>
}

type ServiceParts = Omit<Parts, 'read' | 'write'> & {
  readonly kind: 'service' | 'global'
  readUpdate(spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy
  writeUpdate(update: UpdatePolicy): Readonly<Record<string, Json | undefined>>
}

/** Builds the translation of a controller whose pods are long-running and replaced by rollouts. */
export const serviceTranslation = ({ fields, kind, readUpdate, writeUpdate }: ServiceParts): Translation =>
  controllerTranslation({
    fields: { selector: 'stored', minReadySeconds: 'update.minReadyMs', ...fields },
    read: (spec, current) => ({
      kind,
      count: spec.number('replicas', 1),
      ...readTemplate(spec.map('template'), current),
      update: { ...readUpdate(spec, current), ...readMinReady(spec) },
    }),
    write: workload => ({
      replicas: omitDefault(workload.count, 1),
      template: omitEmpty(writeTemplate(workload)),
      ...writeUpdate(workload.update),
      ...writeMinReady(workload.update),
    }),
  })

type MinReady = Pick<UpdatePolicy, 'minReadyMs'>

/**
 * Leaves `minReadyMs` unset for 0, so that Tutti's default applies. That default stops a rollout of pods that crash
 * right after they start.
 */
export const readMinReady = (spec: DocumentReader): MinReady =>
  omitUnset({ minReadyMs: spec.number('minReadySeconds', 0) * 1_000 })

export const writeMinReady = ({ minReadyMs = 0 }: MinReady): JsonMap =>
  omitUnset({ minReadySeconds: Math.ceil(minReadyMs / 1_000) }) as JsonMap

type Tables = Required<Pick<Translation, 'fields' | 'rules'>>

/** Built lazily, because building the tables of all kinds at once would block the event loop. */
const tablesOf = memoized(
  ({ fields, rules = {}, templatePath = 'template' }: Parts): Tables => ({
    fields: fieldTable({
      ...METADATA_FIELDS,
      ...below(`spec.${templatePath}.`, TEMPLATE_FIELDS),
      ...below('spec.', fields),
    }),
    rules: mergeRules({ ...below('spec.', rules), ...below(`spec.${templatePath}.`, TEMPLATE_RULES) }),
  }),
)

export const controllerTranslation = (parts: Parts): Translation => {
  const { read, write } = parts
  return {
    name: DIALECT,
    get fields() {
      return tablesOf(parts).fields
    },
    get rules() {
      return tablesOf(parts).rules
    },
    read(document: Json, current: WorkloadSpec | null): WorkloadSpec {
      const root = new DocumentReader(document)
      const name = root.map('metadata').text('name')
      const { pod, ...spec } = read(root.map('spec'), current, name)
      return { ...readMetadata(root), ...spec, pod: { name: `${name}-$(SLOT)-$(ID)`, ...pod } }
    },
    write: workload => omitEmpty({ metadata: writeMetadata(workload), spec: omitEmpty(write(workload)) }),
  }
}
