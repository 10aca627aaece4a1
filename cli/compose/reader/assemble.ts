/** One tree of several compose files: with what they include, what their services extend, and the files of variables they name. */
import { homedir } from 'node:os'
import { dirname, isAbsolute, resolve } from 'node:path'
import { isRemote } from './build.ts'
import { includesOf, type Scope } from './include.ts'
import { type Variables, valueIn } from './interpolate.ts'
import { canonical, finished, keptOf, mergeTrees } from './merge.ts'
import { withFilesOfService } from './service-files.ts'
import { isTree, type Notes, type Tree } from './values.ts'

export type Sources = {
  /** A compose file with its variables filled in. Throws a Failure when it can't be read. */
  tree(file: string, variables: Variables): Tree
  /** Null: there is no such file. */
  text(file: string): string | null
  /** Called with the absolute form of each bind mount's source that is written relative to its file. */
  noteRelative(path: string): void
}

const INCLUDES_MAX = 100
const SECTIONS = ['services', 'volumes', 'networks', 'configs', 'secrets'] as const

/** Later files take precedence. Paths in the result are absolute. */
export const assemble = (files: readonly string[], project: Scope, sources: Sources, notes: Notes): Tree => {
  const open = new Set<string>()
  let count = 0

  const read = (file: string, scope: Scope): Tree => {
    if (open.has(file) || ++count > INCLUDES_MAX) {
      notes.refuse(['include'], `${file} includes itself, or more than ${INCLUDES_MAX} files`)
      return {}
    }
    open.add(file)
    const tree = sources.tree(file, scope.variables)
    const included = includesOf(tree.include, scope, sources, notes)
      .flatMap(group => group.files.map(each => read(each, group.scope)))
      .reduce(mergeSections, {})
    open.delete(file)
    const reading = { sources, notes, included: servicesOf(included) }
    const services = Object.keys(servicesOf(tree)).map(name => [
      name,
      serviceOf({ file, name, scope }, reading, new Set()),
    ])
    return mergeSections(included, {
      ...withFiles(tree, scope),
      services: Object.fromEntries(services),
    })
  }

  const merged = finished(files.map(file => read(file, project)).reduce(mergeSections, {})) as Tree
  const context = { text: sources.text, variables: project.variables, notes }
  const services = Object.entries(servicesOf(merged)).map(([name, service]) => [
    name,
    isTree(service) ? withFilesOfService(service, ['services', name], context) : service,
  ])
  return { ...merged, services: Object.fromEntries(services) }
}

const servicesOf = ({ services }: Tree): Tree => (isTree(services) ? services : {})

/** The documents of one file change each other in order, as files do. */
export const mergeDocuments = (documents: readonly Tree[]): Tree => {
  const [first = {}, ...others] = documents.map(tree => ({
    ...tree,
    services: Object.fromEntries(
      Object.entries(servicesOf(tree)).map(([name, each]) => [name, isTree(each) ? canonical(each) : each]),
    ),
  }))
  const include = documents.flatMap(tree => tree.include ?? [])
  return others.length === 0 ? (documents[0] ?? {}) : { ...others.reduce(mergeSections, first), include }
}

const mergeSections = (given: Tree, over: Tree): Tree => {
  const base = keptOf(given, over)
  const merged: Record<string, unknown> = { ...base, ...over }
  for (const section of SECTIONS) {
    const [before, after] = [base[section], over[section]]
    if (!isTree(before) || !isTree(after)) merged[section] = after ?? before
    else {
      const names = new Set([...Object.keys(keptOf(before, after)), ...Object.keys(after)])
      const items = [...names].map(name => {
        const [old, next] = [before[name], after[name]]
        return [name, isTree(old) && isTree(next) ? mergeTrees(old, next) : (next ?? old ?? null)]
      })
      merged[section] = Object.fromEntries(items)
    }
  }
  return merged
}

type ServiceSource = { readonly file: string; readonly name: string; readonly scope: Scope }
type Reading = {
  readonly sources: Sources
  readonly notes: Notes
  /** Services of included files, with all that they extend. */
  readonly included: Tree
}

/** A service with all that it extends. */
const serviceOf = (place: ServiceSource, reading: Reading, below: ReadonlySet<string>): unknown => {
  const { file, name, scope } = place
  const { sources, notes, included } = reading
  const service = servicesOf(sources.tree(file, scope.variables))[name]
  if (service === undefined) return included[name] ?? null
  if (!isTree(service)) return service
  const { extends: parent, ...rest } = service
  const own = withScope(rest, scope, sources)
  if (parent === undefined || parent === null) return own
  const path = ['services', name, 'extends']
  const parentName = isTree(parent) ? parent.service : parent
  const parentFile =
    isTree(parent) && typeof parent.file === 'string' ? resolve(scope.directory, parent.file) : file
  if (typeof parentName !== 'string') {
    notes.refuse(path, 'must name a service')
    return own
  }
  const key = `${parentFile} ${parentName}`
  if (below.has(key)) {
    notes.refuse(path, `leads back to ${parentName}`)
    return own
  }
  const isHere = parentFile === file
  const base = serviceOf(
    {
      file: parentFile,
      name: parentName,
      scope: isHere ? scope : { ...scope, directory: dirname(parentFile) },
    },
    isHere ? reading : { ...reading, included: {} },
    new Set([...below, key]),
  )
  if (isTree(base)) return mergeTrees(base, own)
  notes.refuse(path, `names ${parentName}, and ${parentFile} has no such service`)
  return own
}

const absolute = (path: string, directory: string): string =>
  path === '~' || path.startsWith('~/') ? resolve(homedir(), path.slice(2)) : resolve(directory, path)

/** Configs and secrets with what they take from this scope: the paths of their files, and the values of variables that are set. */
const withFiles = (tree: Tree, { directory, variables }: Scope): Tree => {
  const filled = (item: unknown): unknown => {
    if (!isTree(item)) return item
    if (typeof item.file === 'string') return { ...item, file: absolute(item.file, directory) }
    const { environment, ...rest } = item
    const content = typeof environment === 'string' ? valueIn(variables, environment) : undefined
    return content === undefined ? item : { ...rest, content }
  }
  const sections = (['configs', 'secrets'] as const).flatMap(section => {
    const items = tree[section]
    if (!isTree(items)) return []
    return [[section, Object.fromEntries(Object.entries(items).map(([name, item]) => [name, filled(item)]))]]
  })
  return { ...tree, ...Object.fromEntries(sections) }
}

/** A service with absolute paths and the values of the variables that it only names. */
const withScope = (service: Tree, { directory, variables }: Scope, sources: Sources): Tree => {
  const sourceOf = (path: string): string => {
    const whole = absolute(path, directory)
    if (!path.startsWith('~')) sources.noteRelative(whole)
    return whole
  }
  const fileOf = (item: unknown): unknown => {
    if (typeof item === 'string') return absolute(item, directory)
    return isTree(item) && typeof item.path === 'string'
      ? { ...item, path: absolute(item.path, directory) }
      : item
  }
  const filesOf = (value: unknown): unknown => (Array.isArray(value) ? value.map(fileOf) : fileOf(value))
  const { env_file, label_file, volumes, environment, build, ...rest } = canonical(service)
  const filled = (pairs: Tree): Tree =>
    Object.fromEntries(
      Object.entries(pairs).map(([name, value]) => [name, value ?? valueIn(variables, name) ?? null]),
    )
  return {
    ...rest,
    ...(isTree(build) ? { build: buildIn(build, directory, filled) } : {}),
    ...(env_file === undefined ? {} : { env_file: filesOf(env_file) }),
    ...(label_file === undefined ? {} : { label_file: filesOf(label_file) }),
    ...(Array.isArray(volumes) ? { volumes: volumes.map(volume => volumeOf(volume, sourceOf)) } : {}),
    ...(environment === undefined
      ? {}
      : { environment: isTree(environment) ? filled(environment) : environment }),
  }
}

/** An argument without a value takes that of the variable. */
const buildIn = (build: Tree, directory: string, filled: (pairs: Tree) => Tree): Tree => {
  const { context = '.', args } = build
  return {
    ...build,
    context: typeof context === 'string' && !isRemote(context) ? absolute(context, directory) : context,
    ...(isTree(args) ? { args: filled(args) } : {}),
  }
}

const volumeOf = (volume: unknown, sourceOf: (path: string) => string): unknown => {
  if (typeof volume === 'string') {
    const [source = '', ...rest] = volume.split(':')
    return rest.length > 0 && /^[.~]/.test(source) ? [sourceOf(source), ...rest].join(':') : volume
  }
  if (!isTree(volume) || volume.type !== 'bind' || typeof volume.source !== 'string') return volume
  return { ...volume, source: isAbsolute(volume.source) ? volume.source : sourceOf(volume.source) }
}
