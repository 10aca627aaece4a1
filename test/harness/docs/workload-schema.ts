/**
 * Validates workloads with Ajv against the committed JSON Schema. The tests of the parser call it through the wrappers
 * here, so that each workload that they show to be valid also tests the schema.
 */
import { readFileSync } from 'node:fs'
import { Ajv, type ValidateFunction } from 'ajv'
import * as assert from 'uvu/assert'
import { parseAllDocuments } from 'yaml'
import * as files from '../../../cli/workload-yaml.ts'
import * as parser from '../../../node/dialects/native/workload-file.ts'

const SCHEMA = new URL('../../../cli/docs/reference/workload.schema.json', import.meta.url)

let validate: ValidateFunction | undefined

/** Returns the path and message of each error. Ajv's strict mode also rejects a schema with an unknown keyword. */
export const findSchemaErrors = (value: unknown): readonly string[] => {
  validate ??= new Ajv({
    strictTypes: false,
    strictNumbers: false,
    keywords: ['patternErrorMessage'],
  }).compile(JSON.parse(readFileSync(SCHEMA, 'utf8')))
  validate(value)
  return (validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`)
}

/** Reads YAML as an editor does: with YAML's own types, so that `1.10` is a number. */
export const parseAsEditor = (text: string): readonly unknown[] =>
  parseAllDocuments(text, { merge: true }).map(document => document.toJS({ maxAliasCount: -1 }))

export const parseWorkload: typeof parser.parseWorkload = value => {
  const parsed = parser.parseWorkload(value)
  if (parsed.ok) assert.equal(findSchemaErrors(value), [], `the schema accepts ${JSON.stringify(value)}`)
  return parsed
}

export const readWorkloads: typeof files.readWorkloads = (text, file) => {
  const workloads = files.readWorkloads(text, file)
  assert.equal(parseAsEditor(text).flatMap(findSchemaErrors), [], `the schema accepts ${file}`)
  return workloads
}
