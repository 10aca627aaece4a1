/** How things are named on the command line: `web`, `web.2`, `web@ash`, `web.2@ash`, `node/ash`, a pod's id, the project `shop/`. */
import { nearest } from '../node/api/manifests/nearest.ts'
import { Failure } from '../node/diagnostics/errors.ts'
import type { PodView } from '../node/dialects/native/schema.ts'
import {
  DEFAULT_NAMESPACE,
  inNamespace,
  isNamespace,
  namespaceOf,
  parseTarget,
} from '../scheduler/names/namespace.ts'
import { type ArgumentSpec, argument, type CommandContext } from './command.ts'

/** For commands that connect to one container. */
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
    why: 'no workload that you may see is in this namespace',
    try: LISTS.workload,
  })

/**
 * Targets as the node's lists name them. A bare name is a workload where there is one, in the namespace of the token if it has one.
 * Otherwise it may be a project, and becomes `shop/`.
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
    const whole = inNamespace(namespace ?? DEFAULT_NAMESPACE, text)
    if (parseTarget(whole, { hasPod: () => false, hasWorkload: name => names.has(name) }) !== null)
      return whole
    return text !== DEFAULT_NAMESPACE && workloadsOfProject(text, workloads).length > 0 ? `${text}/` : text
  })
}

/** For routes that know no projects: each is replaced by its workloads. Throws E_NOT_FOUND for a project without any. */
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

/** Whether one of the targets means a pod. `pods`: all pods, because their workloads decide how a target is read. */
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
  return pod => tests.some(isMeant => isMeant(pod))
}

/** `node/ash` and `@ash` name a node; null for anything else. */
const nodeIn = (target: string): string | null => /^(?:node\/|@)(.*)$/s.exec(target)?.[1] ?? null

/** `node/ash` and `ash` both name the node ash. */
export const nodeName = (target: string): string => target.replace(/^node\//, '')

/** Targets without a pod are fine when their workload or node exists. Throws E_NOT_FOUND for the first that does not. */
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

/** The part of an unknown target that looks like the name of a workload. */
const workloadIn = (text: string): string => text.replace(/@[^@]*$/, '').replace(/\.\d+$/, '')

const LISTS = { node: 'tutti nodes', workload: 'tutti workloads', volume: 'tutti volume ls' } as const

/** Throws E_NOT_FOUND, with a guess, for the first name that nothing has. */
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

/** For a list of all things of a kind, or of those that are named. */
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
