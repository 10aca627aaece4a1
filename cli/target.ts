/**
 * Parses targets on the command line: `web`, `web.2`, `web@ash`, `web.2@ash`, `node/ash`, a pod id, or the project
 * `shop/`.
 */
import { nearest } from '../node/api/manifests/nearest.ts'
import { Failure } from '../node/diagnostics/errors.ts'
import type { PodView } from '../node/dialects/native/schema/api.ts'
import {
  DEFAULT_NAMESPACE,
  inNamespace,
  isNamespace,
  namespaceOf,
  parseTarget,
} from '../scheduler/names/namespace.ts'
import { type ArgumentSpec, argument, type CommandContext } from './command.ts'

/** The target argument of commands that connect to one container. */
export const ONE_POD: ArgumentSpec = argument(
  'target',
  'web.2, a pod id, or web for any of its pods',
  'one',
  { completes: 'target' },
)

/** The namespace of `shop/` and `shop/*`; null for any other target. */
export const parseProject = (text: string): string | null => {
  const name = /^([^/]+)\/\*?$/.exec(text)?.[1]
  return name !== undefined && isNamespace(name) ? name : null
}

export const workloadsOfProject = <Item extends { readonly name: string }>(
  project: string,
  workloads: readonly Item[],
): readonly Item[] => workloads.filter(({ name }) => namespaceOf(name) === project)

export const unknownProject = (project: string): Failure =>
  new Failure('E_NOT_FOUND', {
    message: `there is no project ${project}`,
    why: 'this namespace has no workload that you are allowed to see',
    try: LISTS.workload,
  })

/**
 * Qualifies targets with their namespace. A bare name is a workload if one exists, in the token's namespace if the
 * token has one. Otherwise the name may be a project, and becomes `shop/`.
 */
export const resolveTargets = async (
  targets: readonly string[],
  { client }: Pick<CommandContext, 'client'>,
): Promise<readonly string[]> => {
  if (targets.every(text => text.includes('/'))) return targets
  const [workloads, { namespace }] = await Promise.all([client.workloads(), client.whoami()])
  const names = new Set(workloads.map(({ name }) => name))
  return targets.map(text => {
    if (text.includes('/')) return text
    const qualified = inNamespace(namespace ?? DEFAULT_NAMESPACE, text)
    if (parseTarget(qualified, { hasPod: () => false, hasWorkload: name => names.has(name) }) !== null)
      return qualified
    return text !== DEFAULT_NAMESPACE && workloadsOfProject(text, workloads).length > 0 ? `${text}/` : text
  })
}

/**
 * Replaces each project with its workloads, for API routes that do not accept projects. Throws E_NOT_FOUND for an empty
 * project.
 */
export const expandProjects = async (
  targets: readonly string[],
  { client }: Pick<CommandContext, 'client'>,
): Promise<readonly string[]> => {
  if (targets.every(text => parseProject(text) === null)) return targets
  const workloads = await client.workloads()
  return targets.flatMap(text => {
    const project = parseProject(text)
    if (project === null) return [text]
    const names = workloadsOfProject(project, workloads).map(({ name }) => name)
    if (names.length === 0) throw unknownProject(project)
    return names
  })
}

type Test = (pod: PodView) => boolean

/**
 * Returns a predicate for the pods that match any target. `pods` must be all pods, because the existing workload names
 * decide how a target is parsed.
 */
export const podFilter = (targets: readonly string[], pods: readonly PodView[]): Test => {
  const ids = new Set(pods.map(pod => pod.id))
  const workloads = new Set(pods.map(pod => pod.workload))
  const known = { hasPod: (id: string) => ids.has(id), hasWorkload: (name: string) => workloads.has(name) }
  const tests = targets.map((text): Test => {
    const node = nodeIn(text)
    if (node !== null) return pod => pod.node === node
    const project = parseProject(text)
    if (project !== null) return pod => namespaceOf(pod.workload) === project
    const target = parseTarget(text, known)
    if (target === null) return () => false
    if (target.type === 'pod') return pod => pod.id === target.id
    return pod =>
      pod.workload === target.workload &&
      (target.slot === null || pod.slot === target.slot) &&
      (target.node === null || pod.node === target.node)
  })
  return pod => tests.some(matches => matches(pod))
}

/** The node name in `node/ash` or `@ash`. Null for other targets. */
const nodeIn = (target: string): string | null => /^(?:node\/|@)(.*)$/s.exec(target)?.[1] ?? null

/** Strips the optional `node/` prefix. */
export const nodeName = (target: string): string => target.replace(/^node\//, '')

/**
 * Throws E_NOT_FOUND for the first target whose workload, project or node does not exist. A target without pods is
 * valid.
 */
export const checkTargets = async (
  targets: readonly string[],
  pods: readonly PodView[],
  session: CommandContext,
): Promise<void> => {
  const idle = targets.filter(target => !pods.some(podFilter([target], pods)))
  if (idle.length === 0) return
  const workloads = await session.client.workloads()
  const names = new Set(workloads.map(workload => workload.name))
  for (const text of idle) {
    const project = parseProject(text)
    if (project !== null && workloadsOfProject(project, workloads).length === 0) throw unknownProject(project)
    if (project !== null) continue
    const target = parseTarget(text, { hasPod: () => false, hasWorkload: name => names.has(name) })
    const node = target?.type === 'workload' ? target.node : nodeIn(text)
    if (node !== null) checkNames([node], await session.client.nodes(), 'node')
    else if (target === null) checkNames([workloadIn(text)], workloads, 'workload')
  }
}

/** Strips the slot and node from a target, leaving the workload name. */
const workloadIn = (text: string): string => text.replace(/@[^@]*$/, '').replace(/\.\d+$/, '')

const LISTS = { node: 'tutti nodes', workload: 'tutti workloads', volume: 'tutti volume ls' } as const

/** Throws E_NOT_FOUND, with a suggestion, for the first unknown name. */
export const checkNames = (
  names: readonly string[],
  known: readonly { readonly name: string }[],
  kind: keyof typeof LISTS,
): void => {
  const missing = names.find(name => !known.some(each => each.name === name))
  if (missing === undefined) return
  const guess = nearest(
    missing,
    known.map(each => each.name),
  )
  throw new Failure('E_NOT_FOUND', {
    message: `there is no ${kind} ${missing}`,
    try: guess === null ? LISTS[kind] : `did you mean "${guess}"?`,
  })
}

/** Qualifies names with the namespace of the caller's token, as the API does. */
export const qualifyNames = async (
  names: readonly string[],
  client: CommandContext['client'],
): Promise<readonly string[]> => {
  const { namespace } = names.every(name => name.includes('/')) ? { namespace: null } : await client.whoami()
  return names.map(name =>
    name.includes('/') ? name.replace(/^default\//, '') : inNamespace(namespace ?? DEFAULT_NAMESPACE, name),
  )
}

/** A list source for the named items of a kind, or for all items if no names are given. */
export const onlyNamed = <Item extends { readonly name: string }>(
  names: readonly string[],
  kind: keyof typeof LISTS,
  fetchAll: () => Promise<readonly Item[]>,
) => ({
  name: ({ name }: Item): string => name,
  check: (items: readonly Item[]): void => checkNames(names, items, kind),
  fetch: async (): Promise<readonly Item[]> =>
    (await fetchAll()).filter(({ name }) => names.length === 0 || names.includes(name)),
})
