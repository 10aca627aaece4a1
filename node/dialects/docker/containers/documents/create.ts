/**
 * Prepares what `docker create` applies: the body merged with the image's config, and a translation that resolves
 * references to other objects.
 */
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
import type { Container } from '../../model/containers.ts'
import { findContainer } from '../../model/find.ts'
import { hasPod } from '../../model/plain.ts'
import { findNetwork } from '../../networks/networks.ts'
import { anonymousName, type CreateContext } from './context.ts'
import { readSwarmRules } from './placement.ts'
import { normalizeArgv, readContainer } from './read.ts'
import { CONTAINERS } from './translation.ts'
import { checkBody } from './validate.ts'

export type ContainerToCreate = {
  readonly body: Json
  /** The image's `Config`. */
  readonly image: JsonMap
  readonly state: State
  readonly caller: Pick<Caller, 'namespace'>
  /** A random string from which the names of anonymous volumes are derived. */
  readonly seed: string
}

/** Returns the input for `operations.workloads.applyDocument`. Throws E_INVALID with Docker's wording. */
export const containerToCreate = ({
  body,
  image,
  ...cluster
}: ContainerToCreate): { readonly document: Json; readonly translation: Translation } => {
  const given = normalizeArgv(body)
  const context = buildContext(cluster)
  const document = withImageConfig(withSwarmLabels(given as JsonMap, cluster), image)
  checkBody(new DocumentReader(document))
  const removed = removedVariables(given, image)
  const translation: Translation = {
    ...CONTAINERS,
    read: (each, current) => readContainer(each, current, context),
    warningsOf: each => [
      ...(CONTAINERS.warningsOf?.(each) ?? []),
      ...removed.map(name => `the variable ${name} of the image cannot be removed: give it an empty value`),
    ],
  }
  return { document, translation }
}

const AFFINITY = /^affinity:container==(~?)([\w./-]+)$/

/**
 * Moves classic Swarm's scheduling expressions from the environment variables to labels, as Swarm does. Drops an
 * affinity to a container that is not running: docker-compose sets one to the stopped container that it replaces, and
 * their shared volumes already co-locate the two.
 */
const withSwarmLabels = (body: JsonMap, { state, caller }: Cluster): JsonMap => {
  const reader = new DocumentReader(body)
  const isUp = (name: string): boolean => {
    const { pod } = findContainer(state, name, caller)
    return hasPod({ pod }) && !isEnded(pod.state)
  }
  const given = reader.texts('Env').filter(text => {
    const [, soft, name] = AFFINITY.exec(text) ?? []
    if (name === undefined) return true
    return soft === '~'
      ? exists(() => findContainer(state, name, caller)) && isUp(name)
      : resolve(() => isUp(name))
  })
  const { env, labels } = readSwarmRules({ env: given, labels: reader.textMap('Labels') }, name => name)
  if (env.length === reader.texts('Env').length) return body
  return { ...body, Env: env, Labels: labels }
}

/**
 * Returns the image's environment variables that the client lists without a value, which tells Docker to unset them.
 */
const removedVariables = (body: Json, image: JsonMap): readonly string[] => {
  const own = new DocumentReader(image).texts('Env').map(text => text.split('=', 1)[0])
  return new DocumentReader(body).texts('Env').filter(text => !text.includes('=') && own.includes(text))
}

type Cluster = Omit<ContainerToCreate, 'body' | 'image'>

const buildContext = ({ state, caller, seed }: Cluster): CreateContext => ({
  unnamedVolume: path => anonymousName(seed, path),
  mountsOf: name => resolve(() => sharedMounts(findContainer(state, name, caller))),
  sharesDirectories: name =>
    resolve(() => {
      const { pod, spec } = findContainer(state, name, caller)
      const hasDirectories = spec?.mounts?.some(({ source }) => 'hostPath' in source) === true
      return hasDirectories && hasPod({ pod }) && !isEnded(pod.state)
    }),
  networkName: text => resolve(() => bareName(findNetwork(state, text, caller).name)),
  workloadName: name =>
    resolve(
      () => bareName(findContainer(state, name, caller).pod.workload),
      `could not get container for ${name}: `,
    ),
})

const exists = (find: () => unknown): boolean => {
  try {
    find()
    return true
  } catch (thrown) {
    if (thrown instanceof Failure) return false
    throw thrown
  }
}

/** Converts E_NOT_FOUND to E_INVALID, because the docker CLI interprets a 404 as a missing image and pulls it. */
const resolve = <Value>(find: () => Value, prefix = ''): Value => {
  try {
    return find()
  } catch (thrown) {
    if (hasCode(thrown, 'E_NOT_FOUND')) throw invalid(prefix + thrown.message)
    throw thrown
  }
}

/** Returns the mounts that `VolumesFrom` inherits. An `emptyDir` belongs to one pod, so it is skipped. */
const sharedMounts = ({ spec, pod }: Container): readonly Mount[] =>
  (spec?.mounts ?? []).flatMap(mount => {
    const { source } = mount
    if ('emptyDir' in source) return []
    if (!('volume' in source)) return [mount]
    return [{ ...mount, source: { volume: bareName(volumeNameOf(pod.workload, pod.slot, source)) } }]
  })

/** Maps that are merged with the image's. The client's entries take precedence. */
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
  set('Healthcheck', mergeHealth(mapOf(body.Healthcheck), mapOf(image.Healthcheck)))
  // If the client sets an entrypoint, the image's command does not apply.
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

/** The client may set timings without a test. The image's test then runs with those timings. */
const mergeHealth = (own: JsonMap, image: JsonMap): JsonMap => {
  const set = Object.entries(own).filter(([, value]) => !isUnset(value))
  return { ...image, ...Object.fromEntries(set) }
}
