/** Checks the properties that all translations share on bodies of `POST /containers/create`. */
import { test } from 'uvu'
import type { Translation } from '../../../../../node/api/manifests/shared-workload.ts'
import { contextFromSpec } from '../../../../../node/dialects/docker/containers/documents/context.ts'
import { readContainer } from '../../../../../node/dialects/docker/containers/documents/read.ts'
import { CONTAINERS } from '../../../../../node/dialects/docker/containers/documents/translation.ts'
import { deployments } from '../../../../contract/dialects/deployments.ts'
import { PROPERTIES } from '../../../../contract/dialects/suite.ts'
import { EXAMPLES } from './examples.ts'
import { SCHEMA } from './schema.ts'

/** The translation, in a context where `VolumesFrom` resolves to a container with one volume. */
const translation: Translation = {
  ...CONTAINERS,
  read: (document, current) =>
    readContainer(document, current, {
      ...contextFromSpec(current),
      mountsOf: () => [{ path: '/var/lib/db', source: { volume: 'db' } }],
    }),
}

for (const { name, check } of PROPERTIES)
  test(`standalone containers: ${name}`, () =>
    check({ translation, examples: EXAMPLES, schema: SCHEMA, others: [deployments] }))

test.run()
