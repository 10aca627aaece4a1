/** The keys of cluster objects. */
import type { ObjectSpec } from './object.ts'

export const kindOf = (spec: ObjectSpec): string => (spec.type === 'stored' ? spec.kind : spec.type)

/**
 * Returns a key such as `config/prod/db`. It is unique in the cluster, and is also the subject of the object's events.
 */
export const objectKey = (spec: ObjectSpec): string => `${kindOf(spec)}/${spec.name}`
