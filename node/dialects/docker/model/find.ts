/** Finds a container by name, ID, ID prefix, or the name of a workload with one pod. */
import {
  inNamespace,
  isEnded,
  namespaceOf,
  type Pod,
  podsOfSlotKey,
  podsOfWorkload,
  type State,
  slotKey,
} from '../../../../scheduler/index.ts'
import { listed } from '../../../api/requests/names.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { invalid, notFound } from '../../../diagnostics/errors.ts'
import { type Container, containersOf, unstartedOf } from './containers.ts'
import { resolveNameAlias } from './name-alias.ts'
import { isPlain } from './plain.ts'

type Scoped = Pick<Caller, 'namespace'>

/** Throws E_NOT_FOUND, also for a container outside the caller's namespace. */
export const findContainer = (state: State, text: string, caller: Scoped): Container => {
  const name = qualifyName(resolveNameAlias(text.replace(/^\//, '')), caller)
  const isOwn = ({ workload }: Pick<Pod, 'workload'>): boolean =>
    caller.namespace === null || namespaceOf(workload) === caller.namespace
  const workload = state.workloads.get(name)
  const [unstarted] = workload === undefined ? [] : unstartedOf(state, workload)
  // Check the namespace first, because the error of `byWorkload` reveals pod names.
  const named = isOwn({ workload: name })
    ? (unstarted ?? plainNamed(state, name) ?? byWorkload(state, name) ?? byName(state, name))
    : null
  if (named !== null && isOwn(named.pod)) return named
  const [found, ...others] = byId(state, text, isOwn)
  // Scripts match this exact message.
  if (found === undefined) throw notFound(`No such container: ${text}`)
  if (others.length === 0) return found
  throw invalid(`Multiple IDs found with provided prefix: ${text}`)
}

/** Qualifies a bare name with the namespace of a namespace-scoped caller. */
const qualifyName = (text: string, { namespace }: Scoped): string => {
  if (text.startsWith('default/')) return text.slice('default/'.length)
  return namespace === null || text.includes('/') ? text : inNamespace(namespace, text)
}

/** The slot's name (`web.2`) is either the whole name or a prefix that ends at a dot, as in `web.2.log`. */
const byName = (state: State, name: string): Container | null => {
  for (let end = name.length; end > 0; end = name.lastIndexOf('.', end - 1)) {
    for (const pod of podsOfSlotKey(state, name.slice(0, end))) {
      const found = containersOf(state, pod).find(container => container.name === name)
      if (found !== undefined) return found
    }
  }
  return null
}

/** Finds a plain container (one from `docker create`), which is named after its workload. */
const plainNamed = (state: State, name: string): Container | null => {
  const workload = state.workloads.get(name)
  if (workload === undefined || !isPlain(workload)) return null
  return (
    podsOfWorkload(state, name)
      .flatMap(pod => containersOf(state, pod))
      .find(container => container.name === name) ?? null
  )
}

const byWorkload = (state: State, name: string): Container | null => {
  const pods = podsOfWorkload(state, name)
  const live = pods.filter(pod => !isEnded(pod.state))
  const slots = new Set((live.length > 0 ? live : pods).map(({ slot }) => slotKey(name, slot)))
  const [only, ...others] = slots
  if (only === undefined) return null
  if (others.length === 0) return byName(state, only) ?? byName(state, name)
  throw notFound({
    message: `No such container: ${name}`,
    why: `it has ${slots.size} pods, and each is a container: ${listed([...slots])}`,
  })
}

const ID_PREFIX = /^[0-9a-f]{1,64}$/
/** The engine's own container ID also matches, down to the length that the engine's `docker ps` shows. */
const ENGINE_ID_DIGITS_MIN = 12

const byId = (state: State, text: string, isOwn: (pod: Pod) => boolean): readonly Container[] => {
  if (!ID_PREFIX.test(text)) return []
  const matches = ({ id, status }: Container): boolean =>
    id.startsWith(text) ||
    (text.length >= ENGINE_ID_DIGITS_MIN && status?.runtimeId?.startsWith(text) === true)
  // A first container's ID starts with its pod's ID, so most pods are ruled out without hashing.
  const mayHave = ({ id, containers }: Pod): boolean =>
    id.startsWith(text.slice(0, id.length)) ||
    containers.length !== 1 ||
    containers[0]?.runtimeId?.startsWith(text) === true
  const ofPods = [...state.pods.values()]
    .filter(pod => (mayHave(pod) || isOfPlain(state, pod)) && isOwn(pod))
    .flatMap(pod => containersOf(state, pod))
  const unstarted = [...state.workloads.values()]
    .flatMap(workload => unstartedOf(state, workload))
    .filter(({ pod }) => isOwn(pod))
  return [...ofPods, ...unstarted].filter(matches)
}

const isOfPlain = (state: State, { workload: name }: Pod): boolean => {
  const workload = state.workloads.get(name)
  return workload !== undefined && isPlain(workload)
}
