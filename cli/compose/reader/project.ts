/**
 * Translates a merged Compose tree into one workload per service, plus the configs, secrets and builds that they use.
 * Pure.
 */

import { nearest } from '../../../node/api/manifests/nearest.ts'
import type { ImageBuild } from '../../images/build.ts'
import type { SecretSource } from '../../images/secrets.ts'
import { type FormWorkload, mountsIn } from '../workload-form.ts'
import { readBuild } from './build.ts'
import { withExternalProxy } from './external-proxy.ts'
import type { Named } from './mounts.ts'
import { readNetworks } from './networks.ts'
import { toWorkload } from './service.ts'
import { joinSharedPods } from './shared-pods.ts'
import { compact, isTree, type Notes, type Tree, TreeReader } from './values.ts'
import { withVolumePolicies } from './volume-policies.ts'

export type ProjectConfig = {
  /** The name within the project's namespace. */
  readonly name: string
  readonly isSecret: boolean
  /** A `variable` source remains only if that variable is not set. */
  readonly source: SecretSource
}

/** A volume with a plugin or driver options, which must exist before its first pod. */
type ProjectVolume = {
  /** The name within the project's namespace. */
  readonly name: string
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
}

export type Project = {
  readonly name: string
  /** In workload file format, in the order of the Compose file. */
  readonly workloads: readonly FormWorkload[]
  readonly configs: readonly ProjectConfig[]
  readonly volumes: readonly ProjectVolume[]
  /** The image builds, by workload name. */
  readonly builds: ReadonlyMap<string, ImageBuild>
  /** The services that are skipped because none of their profiles is active. */
  readonly inactive: readonly string[]
}

const SECTIONS = ['services', 'volumes', 'networks', 'configs', 'secrets', 'name', 'version', 'include']

/** Normalizes a folder name into a project name, as Docker Compose does. */
export const projectNameOf = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '')
    .slice(0, 63)

export const toProject = (
  tree: Tree,
  { name, profiles }: { readonly name: string; readonly profiles: readonly string[] },
  notes: Notes,
): Project => {
  for (const section of Object.keys(tree)) {
    if (SECTIONS.includes(section) || section.startsWith('x-')) continue
    const guess = nearest(section, SECTIONS)
    const hint = guess === null ? '' : ` — did you mean "${guess}"?`
    notes.refuse([section], section === 'models' ? 'is not supported' : `is not a known section${hint}`)
  }
  const all = Object.entries(isTree(tree.services) ? tree.services : {})
  const isActive = ([, service]: readonly [string, unknown]): boolean => {
    const required = isTree(service) && Array.isArray(service.profiles) ? service.profiles : []
    return (
      required.length === 0 || profiles.includes('*') || required.some(profile => profiles.includes(profile))
    )
  }
  const active = all.filter(isActive)
  const configs = [...readConfigs(tree, 'configs', notes), ...readConfigs(tree, 'secrets', notes)]
  checkNames(configs, notes)
  const driven: ProjectVolume[] = []
  const named: Named = {
    volumes: readVolumes(tree, driven, notes),
    configs: namesIn(configs, 'configs'),
    secrets: namesIn(configs, 'secrets'),
  }
  const networks = readNetworks(
    readSection(tree, 'networks', notes),
    active.map(([, service]) => service),
  )
  const services = new Set(active.map(([service]) => service))
  const sources = new Map(
    configs.flatMap(({ section, key, config }) =>
      section === 'secrets' ? [[key, config?.source ?? null] as const] : [],
    ),
  )
  const trees = new Map<string, Tree>()
  for (const [service, value] of active)
    if (isTree(value)) trees.set(service, value)
    else notes.refuse(['services', service], 'must be a map with an image')
  const awaitedHealthy = findAwaitedHealthy(trees.values())
  const context = {
    project: name,
    named,
    services,
    aliases: findLinkAliases(active, notes),
    networks,
    awaitedHealthy,
  }
  const separate = new Map(
    [...trees].map(([service, value]) => [service, toWorkload(service, value, context, notes)]),
  )
  const joined = joinSharedPods(separate, trees, notes)
  const workloads = withVolumePolicies(joined, { volumes: tree.volumes, names: named.volumes }, notes)
  const builds = active.flatMap(([service, value]) => {
    const build = isTree(value) ? readBuild(service, value, { project: name, sources }, notes) : null
    return build === null ? [] : [[`${name}/${service}`, build] as const]
  })
  const mounted = new Set(JSON.stringify(workloads).match(/(?<="(?:config|secret)":)"[^"]*"/g))
  return {
    name,
    workloads: withExternalProxy(workloads),
    builds: new Map(builds),
    volumes: driven.filter(({ name }) => workloads.flatMap(mountsIn).some(({ volume }) => volume === name)),
    // As in Docker Compose, configs and secrets that no service uses are not created.
    configs: configs.flatMap(({ config }) =>
      config !== null && mounted.has(JSON.stringify(config.name)) ? [config] : [],
    ),
    inactive: all.filter(entry => !isActive(entry)).map(([service]) => service),
  }
}

const findAwaitedHealthy = (services: Iterable<Tree>): ReadonlySet<string> =>
  new Set(
    [...services]
      .flatMap(({ depends_on: all }) => Object.entries(isTree(all) ? all : {}))
      .flatMap(([name, settings]) =>
        isTree(settings) && settings.condition === 'service_healthy' ? [name] : [],
      ),
  )

/**
 * Collects the aliases from `links`. In Docker, `db:database` lets only the linking service resolve db as database;
 * here all services of the project can.
 */
const findLinkAliases = (
  services: readonly (readonly [string, unknown])[],
  notes: Notes,
): ReadonlyMap<string, readonly string[]> => {
  const aliases = new Map<string, readonly string[]>()
  for (const [service, value] of services) {
    if (!isTree(value)) continue
    for (const link of new TreeReader(value, ['services', service], notes).texts('links')) {
      const [target = '', alias] = link.split(':')
      if (alias !== undefined) aliases.set(target, [...(aliases.get(target) ?? []), alias])
    }
  }
  return aliases
}

type Declared = {
  readonly section: 'configs' | 'secrets'
  /** The key in the Compose file. */
  readonly key: string
  readonly name: string
  /** Null if the config is external (it already exists in the cluster) or invalid. */
  readonly config: ProjectConfig | null
}

/** Rejects duplicate names. Configs and secrets share one name space in the cluster. */
const checkNames = (declared: readonly Declared[], notes: Notes): void => {
  const names = new Map<string, Declared>()
  for (const each of declared) {
    const other = names.get(each.name)
    if (other !== undefined && (other.config !== null || each.config !== null))
      notes.refuse(
        [each.section, each.key],
        `needs another name: ${other.section}.${other.key} has it already`,
      )
    names.set(each.name, each)
  }
}

const namesIn = (declared: readonly Declared[], section: Declared['section']): ReadonlyMap<string, string> =>
  new Map(declared.filter(each => each.section === section).map(({ key, name }) => [key, name]))

const readSection = (
  tree: Tree,
  section: string,
  notes: Notes,
): readonly (readonly [string, TreeReader])[] => {
  const items = tree[section]
  if (items === undefined || items === null) return []
  if (!isTree(items)) {
    notes.refuse([section], 'must be a map')
    return []
  }
  return Object.entries(items).map(([key, item]) => [
    key,
    new TreeReader(isTree(item) ? item : {}, [section, key], notes),
  ])
}

/** The legacy syntax is a map: `external: {name: …}`. */
const isExternal = (reader: TreeReader): boolean =>
  isTree(reader.value('external')) || reader.flag('external') === true

const readConfigs = (tree: Tree, section: Declared['section'], notes: Notes): readonly Declared[] =>
  readSection(tree, section, notes).map(([key, reader]): Declared => {
    const name = reader.text('name') ?? key
    const [file, variable, content] = ['file', 'environment', 'content'].map(field => reader.text(field))
    const isOutside = isExternal(reader)
    reader.pairs('labels')
    for (const field of ['driver', 'driver_opts', 'template_driver'])
      if (reader.value(field) !== null) reader.refuse(field, 'is not supported')
    reader.end()
    const isSecret = section === 'secrets'
    if (isOutside) return { section, key, name, config: null }
    const [source, more] = Object.values(
      compact({
        file: file === null ? null : { file },
        variable: variable === null ? null : { variable },
        content: content === null ? null : { content },
      }),
    ) as ProjectConfig['source'][]
    if (source === undefined || more !== undefined) {
      notes.refuse([section, key], 'must have one of file, environment, content and external')
      return { section, key, name, config: null }
    }
    return { section, key, name, config: { name, isSecret, source } }
  })

/** Adds the volumes that have a driver or driver options to `driven`. Returns the names of all volumes by key. */
const readVolumes = (tree: Tree, driven: ProjectVolume[], notes: Notes): ReadonlyMap<string, string> =>
  new Map(
    readSection(tree, 'volumes', notes).map(([key, reader]) => {
      const name = reader.text('name') ?? key
      const isOutside = isExternal(reader)
      reader.pairs('labels')
      const driver = reader.text('driver') || 'local'
      const pairs = Object.entries(reader.pairs('driver_opts'))
      const options = Object.fromEntries(pairs.map(([option, value]) => [option, value ?? '']))
      if (driver !== 'local' || pairs.length > 0) {
        if (isOutside) reader.refuse('external', 'cannot be combined with driver or driver_opts')
        driven.push({ name, driver, options })
      }
      reader.end()
      return [key, name]
    }),
  )
