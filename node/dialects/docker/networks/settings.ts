/**
 * Endpoint settings other than aliases. They have no effect, but are stored because clients expect `inspect` to return
 * them. Pure.
 */
import type { Manifest, Workload } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { Json, JsonMap } from '../../../api/manifests/json.ts'

export type EndpointSettings = {
  readonly IPAMConfig: Json
  readonly Links: Json
  readonly DriverOpts: Json
  readonly GwPriority: Json
}

/** The key is the network's name or ID, as the client sent it. */
export type SettingsByNetwork = Readonly<Record<string, Partial<EndpointSettings>>>

const FIELDS = ['IPAMConfig', 'Links', 'DriverOpts', 'GwPriority'] as const

/**
 * The manifest that stores the settings from `docker network connect`. Those from `docker create` are in the
 * container's own document.
 */
const DIALECT = 'docker-endpoints'

const connected = ({ manifests }: Pick<Workload, 'manifests'>): SettingsByNetwork =>
  JSON.parse(manifests?.[DIALECT] ?? '{}') as SettingsByNetwork

/** `document` is the body of `docker create`. */
export const settingsOf = (
  workload: Pick<Workload, 'manifests'> | undefined,
  { NetworkingConfig }: JsonMap,
): SettingsByNetwork => {
  const { EndpointsConfig } = (NetworkingConfig ?? {}) as {
    readonly EndpointsConfig?: SettingsByNetwork | null
  }
  return { ...EndpointsConfig, ...(workload === undefined ? {} : connected(workload)) }
}

/** Returns a function that builds the updated manifest, or undefined if the client sent no settings. */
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
