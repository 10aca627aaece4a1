/**
 * A script that generates `definitions.jsonl.br` from the OpenAPI documents of a running kube-apiserver, which list
 * enum values for more fields than the documents in Kubernetes' repository. Its argument is a directory with the
 * response to `/openapi/v3/api/v1` as `api_v1.json`, the response to `/openapi/v3/apis/apps/v1` as `apis_apps_v1.json`,
 * and so on. Alpha and beta versions are omitted, as are all descriptions.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, constants } from 'node:zlib'

const OUTPUT = new URL('definitions.jsonl.br', import.meta.url)
const STABLE = /_v\d+\.json$/

type Schema = {
  readonly description?: string
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly additionalProperties?: Schema
}

/**
 * Strips descriptions recursively. The keys of `properties` are field names, so a field named `description` is
 * preserved.
 */
const withoutDescriptions = ({ description: _, ...schema }: Schema): Schema => {
  const { properties, items, additionalProperties } = schema
  const fields = Object.entries(properties ?? {}).map(([name, field]) => [name, withoutDescriptions(field)])
  return {
    ...schema,
    ...(properties && { properties: Object.fromEntries(fields) }),
    ...(items && { items: withoutDescriptions(items) }),
    ...(additionalProperties && { additionalProperties: withoutDescriptions(additionalProperties) }),
  }
}

const folder = process.argv[2]
if (folder === undefined) throw new Error('pass the directory with the OpenAPI documents')

const definitions = new Map<string, string>()
for (const file of readdirSync(folder).filter(name => STABLE.test(name))) {
  const { components } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as {
    components?: { schemas?: Record<string, Schema> }
  }
  for (const [name, schema] of Object.entries(components?.schemas ?? {}))
    definitions.set(name, JSON.stringify(withoutDescriptions(schema)))
}

const lines = [...definitions.entries()]
  .sort(([a], [b]) => (a < b ? -1 : 1))
  .map(([name, schema]) => `${JSON.stringify(name)}:${schema}`)
/** Non-ASCII characters are escaped, so that V8 stores the strings with one byte per character instead of two. */
const text = lines
  .join('\n')
  .replace(/[^\0-\x7f]/g, char => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
const bytes = Buffer.from(text, 'latin1')
writeFileSync(
  OUTPUT,
  brotliCompressSync(bytes, {
    params: { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length },
  }),
)
