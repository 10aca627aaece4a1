/** What `docker create` applies: the body, completed as an engine does, and how it is read while the workload is new. */
import {
  bareName,
  isEnded,
  isSame,
  type Mount,
  type State,
  volumeNameOf,
} from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { isUnset, type Json, type JsonMap, listOf, mapOf } from '../../../../api/manifests/json.ts'
import type { Translation } from '../../../../api/manifests/shared-workload.ts'
import type { Caller } from '../../../../api/requests/request.ts'
import { Failure, hasCode, invalid } from '../../../../diagnostics/errors.ts'
import { findNetwork } from '../../networks/networks.ts'
import type { Container } from '../containers.ts'
import { findContainer } from '../find.ts'
import { placementOf } from '../placement/placement.ts'
import { hasPod } from '../plain.ts'
import { readContainer, withWordLists } from './read.ts'
import { checkBody } from './refusals.ts'
import { type Surroundings, unnamedVolumeOf } from './surroundings.ts'
import { CONTAINERS } from './translation.ts'

export type ContainerToCreate = {
  readonly body: Json
  /** Its `Config`. */
  readonly image: JsonMap
  readonly state: State
  readonly caller: Pick<Caller, 'namespace'>
  /** Random text, of which unnamed volumes get their names. */
  readonly seed: string
}

/** For `operations.workloads.applyDocument`. Throws E_INVALID in the words of Docker's own servers. */
export const containerToCreate = ({
  body,
  image,
  ...cluster
}: ContainerToCreate): { readonly document: Json; readonly translation: Translation } => {
  const given = withWordLists(body)
  const surroundings = surroundingsOf(cluster)
  const document = withImageConfig(withSwarmLabels(given as JsonMap, cluster), image)
  checkBody(new DocumentReader(document))
  const removed = removedVariables(given, image)
  const translation: Translation = {
    ...CONTAINERS,
    read: (each, current) => readContainer(each, current, surroundings),
    warningsOf: each => [
      ...(CONTAINERS.warningsOf?.(each) ?? []),
      ...removed.map(name => `the variable ${name} of the image cannot be removed: give it an empty value`),
    ],
  }
  return { document, translation }
}

const NEIGHBOUR = /^affinity:container==(~?)([\w./-]+)$/

/**
 * Expressions of classic Swarm stand among the variables, and Swarm moves them to labels. docker-compose wants a new container beside the
 * one that it replaces, which has ended by then: their volumes bring them together.
 */
const withSwarmLabels = (body: JsonMap, { state, caller }: Cluster): JsonMap => {
  const reader = new DocumentReader(body)
  const isUp = (name: string): boolean => {
    const { pod } = findContainer(state, name, caller)
    return hasPod({ pod }) && !isEnded(pod.state)
  }
  const given = reader.texts('Env').filter(text => {
    const [, soft, name] = NEIGHBOUR.exec(text) ?? []
    if (name === undefined) return true
    return soft === '~'
      ? isThere(() => findContainer(state, name, caller)) && isUp(name)
      : found(() => isUp(name))
  })
  const { env, labels } = placementOf({ env: given, labels: reader.textMap('Labels') }, name => name)
  if (env.length === reader.texts('Env').length) return body
  return { ...body, Env: env, Labels: labels }
}

/** Named without a value, for an engine to leave them out. */
const removedVariables = (body: Json, image: JsonMap): readonly string[] => {
  const own = new DocumentReader(image).texts('Env').map(text => text.split('=', 1)[0])
  return new DocumentReader(body).texts('Env').filter(text => !text.includes('=') && own.includes(text))
}

type Cluster = Omit<ContainerToCreate, 'body' | 'image'>

const surroundingsOf = ({ state, caller, seed }: Cluster): Surroundings => ({
  unnamedVolume: path => unnamedVolumeOf(seed, path),
  mountsOf: name => found(() => sharedMounts(findContainer(state, name, caller))),
  sharesDirectories: name =>
    found(() => {
      const { pod, spec } = findContainer(state, name, caller)
      const hasDirectories = spec?.mounts?.some(({ source }) => 'hostPath' in source) === true
      return hasDirectories && hasPod({ pod }) && !isEnded(pod.state)
    }),
  networkName: text => found(() => bareName(findNetwork(state, text, caller).name)),
  workloadName: name =>
    found(
      () => bareName(findContainer(state, name, caller).pod.workload),
      `could not get container for ${name}: `,
    ),
})

const isThere = (find: () => unknown): boolean => {
  try {
    find()
    return true
  } catch (thrown) {
    if (thrown instanceof Failure) return false
    throw thrown
  }
}

/** docker takes 404 for a missing image, and pulls it. */
const found = <Value>(find: () => Value, before = ''): Value => {
  try {
    return find()
  } catch (thrown) {
    if (hasCode(thrown, 'E_NOT_FOUND')) throw invalid(before + thrown.message)
    throw thrown
  }
}

/** Directories in memory belong to one pod. */
const sharedMounts = ({ spec, pod }: Container): readonly Mount[] =>
  (spec?.mounts ?? []).flatMap(mount => {
    const { source } = mount
    if ('emptyDir' in source) return []
    if (!('volume' in source)) return [mount]
    return [{ ...mount, source: { volume: bareName(volumeNameOf(pod.workload, pod.slot, source)) } }]
  })

/** The client's entries come first and take precedence. */
const MAPS = ['ExposedPorts', 'Labels', 'Volumes']
const VALUES = ['User', 'WorkingDir', 'StopSignal', 'Shell']

export const withImageConfig = (body: JsonMap, image: JsonMap): JsonMap => {
  const filled: Record<string, Json> = { ...body }
  const set = (name: string, value: Json | undefined): void => {
    if (value !== undefined && !isUnset(value) && !isSame(value, body[name])) filled[name] = value
  }
  for (const name of MAPS) set(name, { ...mapOf(image[name]), ...mapOf(body[name]) })
  for (const name of VALUES) if (isUnset(body[name])) set(name, image[name])
  set('Env', [...listOf(body.Env), ...missingVariables(listOf(body.Env), listOf(image.Env))])
  set('Healthcheck', healthOf(mapOf(body.Healthcheck), mapOf(image.Healthcheck)))
  // An entrypoint of the client is not for the command of the image.
  if (isUnset(body.Entrypoint)) {
    if (isUnset(body.Cmd)) set('Cmd', image.Cmd)
    if (body.Entrypoint === undefined || body.Entrypoint === null) set('Entrypoint', image.Entrypoint)
  }
  return filled
}

const nameOf = (variable: Json): string => String(variable).split('=', 1)[0]!

const missingVariables = (own: readonly Json[], others: readonly Json[]): readonly Json[] => {
  const known = new Set(own.map(nameOf))
  return others.filter(variable => !known.has(nameOf(variable)))
}

/** Times may be given without a test: then that of the image runs in these. */
const healthOf = (own: JsonMap, image: JsonMap): JsonMap => {
  const set = Object.entries(own).filter(([, value]) => !isUnset(value))
  return { ...image, ...Object.fromEntries(set) }
}
