/**
 * Translates a workload manifest's `metadata`. The table maps each field to the workload field that it sets, or marks
 * it as only stored in the manifest (`stored`) or as set by the server (`output`).
 */
import {
  bareName,
  DEFAULT_NAMESPACE,
  inNamespace,
  namespaceOf,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Field } from '../../../../api/manifests/fields.ts'
import { type JsonMap, omitDefault, omitEmpty } from '../../../../api/manifests/json.ts'

export const METADATA_FIELDS: Readonly<Record<string, Field>> = {
  apiVersion: 'stored',
  kind: 'stored',
  status: 'output',
  'metadata.name': ['name', 'pod.name'],
  'metadata.namespace': 'name',
  'metadata.generateName': 'stored',
  'metadata.labels': 'labels',
  'metadata.annotations': 'stored',
  'metadata.ownerReferences': 'stored',
  'metadata.finalizers': 'stored',
  'metadata.managedFields': 'stored',
  'metadata.uid': 'output',
  'metadata.resourceVersion': 'output',
  'metadata.generation': 'stored',
  'metadata.creationTimestamp': 'output',
  // Set while a deleted object waits for its finalizers.
  'metadata.deletionTimestamp': 'stored',
  'metadata.deletionGracePeriodSeconds': 'stored',
  'metadata.selfLink': 'output',
}

type Named = Pick<WorkloadSpec, 'name' | 'labels'>

export const readMetadata = (document: DocumentReader): Named => {
  const metadata = document.map('metadata')
  const labels = metadata.textMap('labels')
  return {
    name: inNamespace(metadata.text('namespace', DEFAULT_NAMESPACE), metadata.text('name')),
    ...(Object.keys(labels).length > 0 ? { labels } : {}),
  }
}

export const writeMetadata = ({ name, labels = {} }: Named): JsonMap => {
  const namespace = namespaceOf(name)
  return {
    name: bareName(name),
    ...omitEmpty({ namespace: omitDefault(namespace, DEFAULT_NAMESPACE), labels }),
  }
}

/** Prepends `prefix`, such as `spec.template.`, to each field path of a table. */
export const below = <Value>(
  prefix: string,
  fields: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value>> =>
  Object.fromEntries(Object.entries(fields).map(([path, value]) => [prefix + path, value]))
