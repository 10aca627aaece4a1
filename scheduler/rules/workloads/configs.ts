/**
 * Which config a pod means. Configs and secrets share one space of names. Kubernetes has one for each, so the second of a name gets its
 * kind as a suffix: `web:secret`. Names of Kubernetes and Docker have no colon.
 */
import type { Config, ConfigKind } from '../../model/config.ts'
import type { ClusterObject } from '../../model/object.ts'
import { inNamespace, namespaceOf } from '../../names/namespace.ts'
import type { State } from '../../state/state.ts'

export type ConfigRow = ClusterObject & { readonly spec: Config & { readonly name: string } }

type Objects = Pick<State, 'objects'>

export const configKind = ({ secret }: Pick<Config, 'secret'>): ConfigKind => (secret ? 'secret' : 'config')

/** `web:secret`: the name of a config whose own name another kind has already. */
export const withKind = (name: string, kind: ConfigKind): string => `${name}:${kind}`

/** Null: there is none of this kind. Absent kind: any. */
export const findConfig = ({ objects }: Objects, name: string, kind?: ConfigKind): ConfigRow | null => {
  const names = kind === undefined ? [name] : [withKind(name, kind), name]
  for (const each of names) {
    const row = objects.get(`config/${each}`)
    if (row?.spec.type === 'config' && (kind === undefined || configKind(row.spec) === kind))
      return row as ConfigRow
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
