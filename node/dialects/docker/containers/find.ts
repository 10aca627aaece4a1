/** Finds the container that a client names: by its name, its id or the start of it, or the name of a workload with one pod. */
import {
  inNamespace,
  isEnded,
  namespaceOf,
  type Pod,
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

type Bound = Pick<Caller, 'namespace'>

/** Throws E_NOT_FOUND, also for what is in another namespace than the caller's. */
export const findContainer = (state: State, text: string, caller: Bound): Container => {
  const name = wholeName(resolveNameAlias(text.replace(/^\//, '')), caller)
  const isOwn = ({ workload }: Pick<Pod, 'workload'>): boolean =>
    caller.namespace === null || namespaceOf(workload) === caller.namespace
  const workload = state.workloads.get(name)
  const [unstarted] = workload === undefined ? [] : unstartedOf(state, workload)
  // The error of `byWorkload` lists pods.
  const named = isOwn({ workload: name })
    ? (unstarted ?? plainNamed(state, name) ?? byWorkload(state, name) ?? byName(state, name))
    : null
  if (named !== null && isOwn(named.pod)) return named
  const [found, ...others] = byId(state, text, isOwn)
  // Scripts look for these very words.
  if (found === undefined) throw notFound(`No such container: ${text}`)
  if (others.length === 0) return found
  throw invalid(`Multiple IDs found with provided prefix: ${text}`)
}

/** To a caller who is bound to a namespace, a bare name is one of its own. */
const wholeName = (text: string, { namespace }: Bound): string => {
  if (text.startsWith('default/')) return text.slice('default/'.length)
  return namespace === null || text.includes('/') ? text : inNamespace(namespace, text)
}

/** The slot's name is all of it, or ends at one of its dots: `web.2.log`. */
const byName = (state: State, name: string): Container | null => {
  for (let end = name.length; end > 0; end = name.lastIndexOf('.', end - 1)) {
    for (const id of state.podsBySlot.get(name.slice(0, end)) ?? []) {
      const found = containersOf(state, state.pods.get(id)!).find(container => container.name === name)
      if (found !== undefined) return found
    }
  }
  return null
}

/** A plain container has the name of its workload. */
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
/** An engine's own id may be shortened to what `docker ps` shows there. */
const ENGINE_ID_DIGITS_MIN = 12

const byId = (state: State, text: string, isOwn: (pod: Pod) => boolean): readonly Container[] => {
  if (!ID_PREFIX.test(text)) return []
  const isMeant = ({ id, status }: Container): boolean =>
    id.startsWith(text) ||
    (text.length >= ENGINE_ID_DIGITS_MIN && status?.runtimeId?.startsWith(text) === true)
  // The id of a first container begins with its pod's, so that most pods are ruled out without a hash.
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
  return [...ofPods, ...unstarted].filter(isMeant)
}

const isOfPlain = (state: State, { workload: name }: Pod): boolean => {
  const workload = state.workloads.get(name)
  return workload !== undefined && isPlain(workload)
}
