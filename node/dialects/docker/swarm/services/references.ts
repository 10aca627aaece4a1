/** Converts a service's references to networks, secrets and configs. Clients use IDs, and workload specs use names. */
import {
  bareName,
  type ConfigKind,
  type ConfigRow,
  inNamespace,
  namespaceOf,
  type State,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import { CONTENT_KEY } from '../../../../api/manifests/docker-flags.ts'
import { isMap, type Json, type JsonMap } from '../../../../api/manifests/json.ts'
import type { Caller } from '../../../../api/requests/request.ts'
import { hasCode, invalid } from '../../../../diagnostics/errors.ts'
import { allNetworks, findNetwork } from '../../networks/networks.ts'
import { fileId, findFile } from '../files/view.ts'

/** The objects that the caller may see. */
type Known = {
  readonly state: State
  readonly caller: Caller
  readonly secrets: readonly ConfigRow[]
  readonly configs: readonly ConfigRow[]
  /** The service's current document, with names. Null for a new service. */
  readonly before: Json | null
}

/** Returns the map with `change` applied to one field, if that field exists. */
const withField = (map: Json | undefined, name: string, change: (value: Json) => Json): Json | undefined => {
  const value = isMap(map) ? map[name] : undefined
  return isMap(map) && value != null ? { ...map, [name]: change(value) } : map
}

const withItems = (
  map: Json | undefined,
  name: string,
  change: (item: JsonMap) => JsonMap,
): Json | undefined =>
  withField(map, name, list =>
    Array.isArray(list) ? list.map((item: Json) => (isMap(item) ? change(item) : item)) : list,
  )

const withReferences = (
  document: Json,
  network: (item: JsonMap) => JsonMap,
  file: (item: JsonMap, kind: ConfigKind) => JsonMap,
): Json => {
  const withFiles = (container: Json): Json =>
    withItems(
      withItems(container, 'Secrets', item => file(item, 'secret')),
      'Configs',
      item => file(item, 'config'),
    ) as Json
  const inTask = (task: Json): Json =>
    withField(withItems(task, 'Networks', network), 'ContainerSpec', withFiles) as Json
  return withItems(withField(document, 'TaskTemplate', inTask), 'Networks', network) as Json
}

const FILE_FIELDS = { secret: ['SecretID', 'SecretName'], config: ['ConfigID', 'ConfigName'] } as const

const namesIn = (document: Json | null): ReadonlySet<string> => {
  const names = new Set<string>()
  const add = (item: JsonMap, kind: string, name: Json | undefined): JsonMap => {
    names.add(`${kind} ${name}`)
    return item
  }
  withReferences(
    document,
    item => add(item, 'network', item.Target),
    (item, kind) => add(item, kind, item[FILE_FIELDS[kind][1]]),
  )
  return names
}

export const hasReferences = (document: Json): boolean => namesIn(document).size > 0

/**
 * Replaces IDs with names. Throws for an unknown object, unless the service already references it, which other APIs
 * allow.
 */
export const withNames = (document: Json, { state, caller, secrets, configs, before }: Known): Json => {
  const known = namesIn(before)
  return withReferences(
    document,
    item => {
      const text = String(item.Target ?? '')
      try {
        return { ...item, Target: bareName(findNetwork(state, text, caller).name) }
      } catch (thrown) {
        if (known.has(`network ${text}`)) return item
        throw thrown
      }
    },
    (item, kind) => {
      const [id, name] = FILE_FIELDS[kind]
      if (known.has(`${kind} ${item[name]}`)) return item
      const rows = kind === 'secret' ? secrets : configs
      const text = String(item[id] || item[name] || '')
      const row = resolveFile(() => findFile(state, rows, text, kind), text, kind)
      if (!Object.hasOwn(row.spec.data, CONTENT_KEY))
        throw invalid({
          message: `the ${kind} ${row.spec.name} has no value "${CONTENT_KEY}"`,
          why: 'Docker supports only those with a single file',
          try: `tutti ${kind} set ${row.spec.name} --from-file FILE`,
        })
      return { ...item, [name]: bareName(row.spec.name) }
    },
  )
}

const resolveFile = (find: () => ConfigRow, text: string, kind: ConfigKind): ConfigRow => {
  try {
    return find()
  } catch (thrown) {
    if (!hasCode(thrown, 'E_NOT_FOUND')) throw thrown
    throw invalid(`rpc error: code = InvalidArgument desc = ${kind} not found: ${text}`)
  }
}

/** Replaces names with IDs, for a response. A reference to a removed object keeps its name. */
export const withIds = (document: JsonMap, { name }: Pick<WorkloadSpec, 'name'>, state: State): JsonMap => {
  const qualify = (text: Json | undefined): string => inNamespace(namespaceOf(name), String(text))
  return withReferences(
    document,
    item => {
      const networks = allNetworks(state, { namespace: null })
      const network =
        networks.find(each => each.name === qualify(item.Target)) ??
        networks.find(each => each.name === item.Target)
      // Clients resolve IDs only for swarm-scoped networks, and print any other target verbatim.
      return network?.scope === 'swarm' ? { ...item, Target: network.id } : item
    },
    (item, kind) => {
      const [id, field] = FILE_FIELDS[kind]
      const row = state.objects.get(`config/${qualify(item[field])}`)
      return row?.spec.type === 'config' ? { ...item, [id]: fileId(state, row as ConfigRow) } : item
    },
  ) as JsonMap
}
