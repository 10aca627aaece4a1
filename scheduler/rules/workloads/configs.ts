/**
 * Which config a pod means. Configs and secrets share one space of names. Kubernetes has one for each, so the second of a name gets its
 * kind as a suffix: `web:secret`. Names of Kubernetes and Docker have no colon.
 */

import type { Config, ConfigKind } from '../../model/config.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import type { ObjectRow } from '../../objects/kind.ts'
import { CONFIG_KIND } from '../../objects/kinds.ts'
import type { State } from '../../state/state.ts'

export type ConfigRow = ObjectRow<Config>

type Objects = Pick<State, 'objects'>

export const configKind = ({ secret }: Pick<Config, 'secret'>): ConfigKind => (secret ? 'secret' : 'config')

/** `web:secret`: the name of a config whose own name another kind has already. */
export const withKind = (name: string, kind: ConfigKind): string => `${name}:${kind}`

/** Null: there is none of this kind. Absent kind: any. */
export const findConfig = (state: Objects, name: string, kind?: ConfigKind): ConfigRow | null => {
  const names = kind === undefined ? [name] : [withKind(name, kind), name]
  for (const each of names) {
    const row = CONFIG_KIND.get(state, each)
    if (row !== undefined && (kind === undefined || configKind(row.spec) === kind)) return row
  }
  return null
}

/** Named by a pod of this workload, without a namespace. */
export const configOfPod = (
  objects: Objects,
  workload: string,
  { config, kind }: { readonly config: string; readonly kind?: ConfigKind },
): ConfigRow | null => findConfig(objects, inNamespace(namespaceOf(workload), config), kind)

/** Credentials of registries: in Kubernetes always secrets. */
export const registryConfigOfPod = (objects: Objects, workload: string, config: string): ConfigRow | null =>
  configOfPod(objects, workload, { config, kind: 'secret' }) ?? configOfPod(objects, workload, { config })
