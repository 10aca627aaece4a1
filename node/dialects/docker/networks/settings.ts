/** What clients say about containers in networks, beside the aliases. It has no effect, but they expect it back from `inspect`. Pure. */
import type { Manifest, Workload } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { Json, JsonMap } from '../../../api/manifests/json.ts'

export type EndpointSettings = {
  readonly IPAMConfig: Json
  readonly Links: Json
  readonly DriverOpts: Json
  readonly GwPriority: Json
}

/** By the name or id of the network, as the client has it. */
export type SettingsByNetwork = Readonly<Record<string, Partial<EndpointSettings>>>

const FIELDS = ['IPAMConfig', 'Links', 'DriverOpts', 'GwPriority'] as const

/** Of `docker network connect`. Those of `docker create` are in its own document. */
const DIALECT = 'docker-endpoints'

const connected = ({ manifests }: Pick<Workload, 'manifests'>): SettingsByNetwork =>
  JSON.parse(manifests?.[DIALECT] ?? '{}') as SettingsByNetwork

/** `document`: the body of `docker create`. */
export const settingsOf = (
  workload: Pick<Workload, 'manifests'> | undefined,
  { NetworkingConfig }: JsonMap,
): SettingsByNetwork => {
  const { EndpointsConfig } = (NetworkingConfig ?? {}) as {
    readonly EndpointsConfig?: SettingsByNetwork | null
  }
  return { ...EndpointsConfig, ...(workload === undefined ? {} : connected(workload)) }
}

/** Undefined: the client says nothing, and has said nothing before. */
export const connectedBy = (
  endpoint: DocumentReader,
  network: string,
): ((workload: Workload) => Manifest) | undefined => {
  const given = FIELDS.flatMap(name => {
    const value = endpoint.value(name)
    return value === undefined ? [] : [[name, value]]
  })
  if (given.length === 0) return undefined
  return workload => ({
    dialect: DIALECT,
    text: JSON.stringify({ ...connected(workload), [network]: Object.fromEntries(given) }),
  })
}
