/** Content negotiation: the `Accept` header selects whole objects, only their metadata, or a table. */
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { StatusFailure } from '../../core/errors.ts'

export type Form = {
  readonly shape: 'whole' | 'metadata' | 'table'
  /** The apiVersion of a table or of partial metadata, such as `meta.k8s.io/v1`. */
  readonly apiVersion: string
  readonly contentType: string
}

/** Both types are served as JSON, which is valid YAML. */
const TYPES = ['application/json', 'application/yaml']
const SHAPES: Readonly<Record<string, Form['shape']>> = {
  Table: 'table',
  PartialObjectMetadata: 'metadata',
  PartialObjectMetadataList: 'metadata',
}
const VERSIONS = ['v1', 'v1beta1']

type AcceptedType = { readonly type: string; readonly parameters: ReadonlyMap<string, string> }

/** Returns the client's most preferred format that the server supports. Throws 406 if there is none. */
export const negotiateForm = ({ headers }: Pick<ApiRequest, 'headers'>): Form => {
  const accepted = parseAccept(headers.accept ?? '')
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

const matches = (range: string, type: string): boolean =>
  range === '*/*' || range === 'application/*' || range === type

/** Parses an Accept header into its media types, most preferred first. */
export const parseAccept = (accept: string): readonly AcceptedType[] => {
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
