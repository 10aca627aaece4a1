/** Reads the credentials for registries that a container names: configs or secrets in the `config.json` format of registry clients. */
import { type Config, type ContainerSpec, registryConfigOfPod, type State } from '../../../scheduler/index.ts'
import type { ContainerRun } from '../../runtime/runtime.ts'

export type ConfigSources = {
  state(): Pick<State, 'objects'>
  readonly configs: {
    open(config: Config & { readonly name: string }): Promise<ReadonlyMap<string, Uint8Array>>
  }
}

/** The keys in the two types of image pull secrets, and the name of the file itself. */
const KEYS = ['.dockerconfigjson', '.dockercfg', 'config.json']

/** A missing one keeps no container from starting: the image may be here, or public. The reason of a failed pull names it. */
export const registryConfigsOf = (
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
