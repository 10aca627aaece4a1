/** The keys of cluster objects. */
import type { ObjectSpec } from './object.ts'

export const kindOf = (spec: ObjectSpec): string => (spec.type === 'stored' ? spec.kind : spec.type)

/** `config/prod/db`: unique in the cluster, and the subject of its events. */
export const objectKey = (spec: ObjectSpec): string => `${kindOf(spec)}/${spec.name}`
