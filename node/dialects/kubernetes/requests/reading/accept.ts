/** Which form of the objects a client wants, by its `Accept` header: whole, only their metadata, or a table. */
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { StatusFailure } from '../../core/errors.ts'

export type Form = {
  readonly shape: 'whole' | 'metadata' | 'table'
  /** Of tables and metadata: `meta.k8s.io/v1`. */
  readonly apiVersion: string
  readonly contentType: string
}

/** JSON is YAML too. */
const TYPES = ['application/json', 'application/yaml']
const SHAPES: Readonly<Record<string, Form['shape']>> = {
  Table: 'table',
  PartialObjectMetadata: 'metadata',
  PartialObjectMetadataList: 'metadata',
}
const VERSIONS = ['v1', 'v1beta1']

type AcceptedType = { readonly type: string; readonly parameters: ReadonlyMap<string, string> }

/** The first accepted type that the server has. Throws 406 when none can. */
export const formOf = ({ headers }: Pick<ApiRequest, 'headers'>): Form => {
  const accepted = acceptedTypesOf(headers.accept ?? '')
  for (const { type, parameters } of accepted) {
    const contentType = TYPES.find(known => matches(type, known))
    if (contentType === undefined) continue
    const [as, group, version = ''] = ['as', 'g', 'v'].map(name => parameters.get(name))
    if (as === undefined) return { shape: 'whole', apiVersion: '', contentType }
    const shape = SHAPES[as]
    if (shape !== undefined && group === 'meta.k8s.io' && VERSIONS.includes(version))
      return { shape, apiVersion: `${group}/${version}`, contentType }
  }
  throw new StatusFailure(406, `only the following media types are accepted: ${TYPES.join(', ')}`)
}

const matches = (wanted: string, type: string): boolean =>
  wanted === '*/*' || wanted === 'application/*' || wanted === type

/** In the order in which the client prefers them. */
export const acceptedTypesOf = (accept: string): readonly AcceptedType[] => {
  if (accept.trim() === '') return [{ type: '*/*', parameters: new Map() }]
  const accepted = accept.split(',').map((clause): AcceptedType => {
    const [type = '', ...rest] = clause.split(';').map(part => part.trim())
    const parameters = rest.map(part => {
      const at = part.indexOf('=')
      return [part.slice(0, at).toLowerCase(), part.slice(at + 1).replaceAll('"', '')] as const
    })
    return { type: type.toLowerCase(), parameters: new Map(parameters) }
  })
  const qualityOf = ({ parameters }: AcceptedType): number => Number(parameters.get('q') ?? 1)
  return accepted.filter(one => qualityOf(one) > 0).sort((a, b) => qualityOf(b) - qualityOf(a))
}
