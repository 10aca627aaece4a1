/** Checks the properties that all translations share on Swarm services. */
import { test } from 'uvu'
import type { Json } from '../../../../../node/api/manifests/json.ts'
import { SERVICES } from '../../../../../node/dialects/docker/swarm/services/translation.ts'
import { deployments } from '../../../../contract/dialects/deployments.ts'
import { PROPERTIES } from '../../../../contract/dialects/suite.ts'
import { EXAMPLES } from './examples.ts'
import { SCHEMA } from './schema.ts'

type Spec = { readonly Mode?: object }
const modeOf = (example: Json): string => Object.keys((example as Spec).Mode ?? {})[0] ?? 'Replicated'

/** A service's mode is immutable, so the properties hold per mode. Those about the field table need all examples. */
const byMode = Object.entries(Object.groupBy(EXAMPLES, modeOf))
const isAboutTable = (name: string): boolean => name.includes('the table')

for (const { name, check } of PROPERTIES)
  for (const [mode, examples = []] of isAboutTable(name) ? [['all', EXAMPLES] as const] : byMode)
    test(`${mode}: ${name}`, () =>
      check({ translation: SERVICES, examples, schema: SCHEMA, others: [deployments] }))

test.run()
