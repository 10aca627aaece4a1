/** Reads a container's image pull credentials: configs or secrets in the `config.json` format of registry clients. */
import { type Config, type ContainerSpec, registryConfigOfPod, type State } from '../../../scheduler/index.ts'
import type { ContainerRun } from '../../runtime/runtime.ts'

export type ConfigSources = {
  state(): Pick<State, 'objects'>
  readonly configs: {
    open(config: Config & { readonly name: string }): Promise<ReadonlyMap<string, Uint8Array>>
  }
}

/** The keys that the two types of image pull secrets use, and the plain file name. */
const KEYS = ['.dockerconfigjson', '.dockercfg', 'config.json']

/**
 * Missing credentials do not block the start, because the image may be cached or public. If the pull fails, its error
 * names them.
 */
export const readRegistryConfigs = (
  workload: string,
  { registryCredentials = [] }: Pick<ContainerSpec, 'registryCredentials'>,
  { state, configs }: ConfigSources,
): Promise<NonNullable<ContainerRun['registryConfigs']>> =>
  Promise.all(
    registryCredentials.map(async name => {
      const spec = registryConfigOfPod(state(), workload, name)?.spec
      if (spec === undefined) return { name, text: null }
      const values = await configs.open(spec).catch(() => new Map<string, Uint8Array>())
      const bytes = KEYS.map(key => values.get(key)).find(value => value !== undefined)
      return { name, text: bytes === undefined ? null : Buffer.from(bytes).toString() }
    }),
  )
