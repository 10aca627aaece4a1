/**
 * Resolves a pod's reference to a config or secret. In Tutti both share one set of names, whereas Kubernetes allows a
 * ConfigMap and a Secret with the same name. So the second object of a name is stored with its kind as a suffix:
 * `web:secret`. That cannot collide, because Kubernetes and Docker names contain no colon.
 */

import type { Config, ConfigKind } from '../../model/config.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import type { ObjectRow } from '../../objects/kind.ts'
import { CONFIG_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'

export type ConfigRow = ObjectRow<Config>

type Objects = Pick<State, 'objects'>

export const configKind = ({ secret }: Pick<Config, 'secret'>): ConfigKind => (secret ? 'secret' : 'config')

/** Builds the stored name, such as `web:secret`, for a config whose plain name is taken by the other kind. */
export const withKind = (name: string, kind: ConfigKind): string => `${name}:${kind}`

/** Returns null if no config of this name and kind exists. Without `kind`, either kind matches. */
export const findConfig = (state: Objects, name: string, kind?: ConfigKind): ConfigRow | null => {
  const names = kind === undefined ? [name] : [withKind(name, kind), name]
  for (const each of names) {
    const row = CONFIG_KIND.get(state, each)
    if (row !== undefined && (kind === undefined || configKind(row.spec) === kind)) return row
  }
  return null
}

/** Resolves a reference in the workload's spec, relative to the workload's namespace. */
export const configOfPod = (
  objects: Objects,
  workload: string,
  { config, kind }: { readonly config: string; readonly kind?: ConfigKind },
): ConfigRow | null => findConfig(objects, inNamespace(namespaceOf(workload), config), kind)

/**
 * Resolves a reference to registry credentials. A secret takes precedence, because Kubernetes always stores them as
 * secrets.
 */
export const registryConfigOfPod = (objects: Objects, workload: string, config: string): ConfigRow | null =>
  configOfPod(objects, workload, { config, kind: 'secret' }) ?? configOfPod(objects, workload, { config })
