/** Every field of a `ServiceSpec`, according to Docker's API definition. */
import { SERVICE } from '../../../../../node/dialects/docker/protocol/body-fields.ts'
import type { Names } from '../../../../../node/dialects/docker/protocol/field-case.ts'

const pathsOf = (names: Names, above = ''): readonly string[] => {
  if (typeof names === 'string')
    return names.split(' ').map(field => [above, field].filter(Boolean).join('.'))
  return Object.entries(names).flatMap(([name, below]) =>
    pathsOf(below, [above, name].filter(Boolean).join('.')),
  )
}

export const SCHEMA = pathsOf(SERVICE)
