/** Reads the routes of the native API: their contract from `endpoints/`, and their access from the route table. */
import type { IntersectionType, StringLiteralType } from 'typescript/unstable/sync'
import type { Access } from '../../node/api/requests/access.ts'
import { nativeDialect, PREFIX } from '../../node/dialects/native/native.ts'
import { createDialectDeps } from './dialect-deps.ts'
import type { Property, SourceTypes } from './source-types.ts'
import { createTypeSchemas, type Schema } from './type-schemas.ts'

/** `node/dialects/native/endpoints/endpoints.ts` explains the fields. */
export type Endpoint = {
  readonly method: string
  /** The path below `/tutti/v1`, such as `/workloads/{name}`. */
  readonly path: string
  readonly id: string
  readonly summary: string
  /** The rest of the comment after the summary. */
  readonly details: string
  readonly access: Access
  readonly query: readonly (Omit<Property, 'type'> & { readonly schema: Schema })[]
} & Readonly<Record<'body' | 'json' | 'lines', Schema | undefined>> &
  Readonly<Record<'upload' | 'download' | 'upgrade', string | undefined>>

export type NativeApi = {
  readonly groups: readonly {
    readonly name: string
    readonly description: string | undefined
    readonly endpoints: readonly Endpoint[]
  }[]
  readonly error: Schema
  readonly components: ReadonlyMap<string, Schema>
}

/** Throws if a route of the contract is not mounted. The type checker rejects a mounted route without a contract. */
export const readEndpoints = (types: SourceTypes): NativeApi => {
  const { convert, components } = createTypeSchemas(types)
  const mounted = new Map<string, Access>()
  nativeDialect(createDialectDeps('leader')).mount({
    add: ({ method, path, access }) => mounted.set(`${method} ${path.slice(PREFIX.length)}`, access),
  })

  const readEndpoint = ({ name: key, type, comment }: Property): Endpoint => {
    const access = mounted.get(key)
    if (access === undefined) throw new Error(`${key} is in endpoints/, but has no route`)
    if (comment === undefined) throw new Error(`${key} needs a comment in endpoints/`)
    const fields = new Map(types.listProperties(type).map(field => [field.name, field.type]))
    const literal = (name: string) => (fields.get(name) as StringLiteralType | undefined)?.value
    const schema = (name: string) => (fields.has(name) ? convert(fields.get(name)!) : undefined)
    const [method = '', path = ''] = key.split(' ')
    const [summary = '', ...details] = comment.split(/(?<=\.) /)
    const query = fields.has('query') ? types.listProperties(fields.get('query')!) : []
    return {
      method,
      path: path.replace(/:(\w+)/g, '{$1}'),
      id: literal('id')!,
      summary: summary.replace(/\.$/, ''),
      details: details.join(' '),
      access,
      query: query.map(({ type, ...parameter }) => ({ ...parameter, schema: convert(type) })),
      body: schema('body'),
      json: schema('json'),
      lines: schema('lines'),
      upload: literal('upload'),
      download: literal('download'),
      upgrade: literal('upgrade'),
    }
  }

  const all = types.findExport('node/dialects/native/endpoints/endpoints.ts', 'Endpoints') as IntersectionType
  const groups = all.getTypes().map(group => ({
    name: group.getAliasSymbol()!.name.replace(/Endpoints$/, ''),
    description: types.readComment(group.getAliasSymbol()),
    endpoints: types.listProperties(group).map(readEndpoint),
  }))
  const error = convert(types.findExport('node/dialects/native/schema/api.ts', 'ErrorBody'))
  return { groups, error, components }
}
