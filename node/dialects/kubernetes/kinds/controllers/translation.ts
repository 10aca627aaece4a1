/** What the translations of all controllers have in common. Pure. */

import type { UpdatePolicy, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Field, fieldTable } from '../../../../api/manifests/fields.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../../api/manifests/json.ts'
import { type MergeRule, mergeRules } from '../../../../api/manifests/merge.ts'
import type { Translation } from '../../../../api/manifests/shared-workload.ts'
import { DIALECT } from '../../core/object.ts'
import { below, METADATA_FIELDS, readMetadata, writeMetadata } from '../pod-spec/metadata-fields.ts'
import { readTemplate, TEMPLATE_RULES, writeTemplate } from '../pod-spec/template.ts'
import { TEMPLATE_FIELDS } from '../pod-spec/template-fields.ts'

/** The part of a workload's spec that `spec` of a document decides. */
export type ControllerSpec = Omit<WorkloadSpec, 'name' | 'labels'>

type Parts = {
  /** Below `spec`. */
  readonly fields: Readonly<Record<string, Field>>
  readonly rules?: Readonly<Record<string, MergeRule>>
  /** Where the template of its pods is in `spec`. Absent: `template`. */
  readonly templatePath?: string
  /** `name`: of the object. */
  read(spec: DocumentReader, current: WorkloadSpec | null, name: string): ControllerSpec
  /** Null and empty values are left out. */
  write(workload: WorkloadSpec): Readonly<Record<string, Json | undefined>>
}

type ServiceParts = Omit<Parts, 'read' | 'write'> & {
  readonly kind: 'service' | 'global'
  readUpdate(spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy
  writeUpdate(update: UpdatePolicy): Readonly<Record<string, Json | undefined>>
}

/** Of a controller whose pods run for good, and are replaced by updates. */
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

/** Without a wish, Tutti's own trial keeps a program that ends at once from replacing all others. */
export const readMinReady = (spec: DocumentReader): MinReady =>
  omitUnset({ minReadyMs: spec.number('minReadySeconds', 0) * 1_000 })

export const writeMinReady = ({ minReadyMs = 0 }: MinReady): JsonMap =>
  omitUnset({ minReadySeconds: Math.ceil(minReadyMs / 1_000) }) as JsonMap

type Tables = Required<Pick<Translation, 'fields' | 'rules'>>

const tablesOf = ({ fields, rules = {}, templatePath = 'template' }: Parts): Tables => ({
  fields: fieldTable({
    ...METADATA_FIELDS,
    ...below(`spec.${templatePath}.`, TEMPLATE_FIELDS),
    ...below('spec.', fields),
  }),
  rules: mergeRules({ ...below('spec.', rules), ...below(`spec.${templatePath}.`, TEMPLATE_RULES) }),
})

export const controllerTranslation = (parts: Parts): Translation => {
  const { read, write } = parts
  let made: Tables | null = null
  /** At the first use, because together they would hold up the node. */
  const tables = (): Tables => {
    made ??= tablesOf(parts)
    return made
  }
  return {
    name: DIALECT,
    get fields() {
      return tables().fields
    },
    get rules() {
      return tables().rules
    },
    read(document: Json, current: WorkloadSpec | null): WorkloadSpec {
      const whole = new DocumentReader(document)
      const name = whole.map('metadata').text('name')
      const { pod, ...spec } = read(whole.map('spec'), current, name)
      return { ...readMetadata(whole), ...spec, pod: { name: `${name}-$(SLOT)-$(ID)`, ...pod } }
    },
    write: workload => omitEmpty({ metadata: writeMetadata(workload), spec: omitEmpty(write(workload)) }),
  }
}
