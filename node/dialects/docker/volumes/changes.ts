/** Creates and removes volumes. */

import { createHash } from 'node:crypto'
import { isAnonymousVolume, type State, volumeKey, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { checkFields, fieldTable } from '../../../api/manifests/fields.ts'
import type { Json } from '../../../api/manifests/json.ts'
import { pluginOf, validateLocalOptions } from '../../../api/operations/volumes/drivers.ts'
import { ownName } from '../../../api/requests/access.ts'
import { empty, json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, Failure, hasCode, notFound } from '../../../diagnostics/errors.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { boolOf } from '../protocol/parameters.ts'
import { isApiBelow } from '../protocol/versions.ts'
import { pruneFilter } from './filters.ts'
import { hasVolumePlugin } from './plugins.ts'
import { allVolumes, findVolume, usersOfVolumes, viewOf, volumesOf, withoutNode } from './volumes.ts'

/** Generates a name for an anonymous volume, in Docker's format. */
const newName = (random: string): string => createHash('sha256').update(random).digest('hex')

/** As in Docker, creating a volume that already exists succeeds. */
export const create = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const { gateway, operations, randomId } = deps
  const body = ((await request.body()) ?? {}) as Json
  const state = gateway.state()
  const bare = (name: string): string => withoutNode(state, name).name.replace(/^.*\//, '')
  const { name: given, ...spec } = acceptVolume(body, bare)
  const name = given || newName(randomId())
  const found = withoutNode(state, name)
  const target = { ...found, name: ownName(found.name, request.caller) }
  const exists = (): boolean => gateway.state().objects.has(volumeKey(target.name))
  const plugin = pluginOf(spec.driver)
  if (
    plugin !== undefined &&
    !exists() &&
    deps.engine &&
    !(await hasVolumePlugin(deps.engine, plugin, request.signal))
  )
    throw notFound(`create ${given}: error looking up volume plugin ${plugin}: plugin "${plugin}" not found`)
  const input = { ...spec, name: target.name, on: target.node, isShared: false }
  const isPlain = plugin === undefined && Object.keys(spec.options).length === 0
  if (!exists())
    await (isPlain
      ? operations.volumes.create.run(request, input)
      : operations.volumes.declare.run(request, input)
    ).catch(thrown => {
      // Another client may have created the volume concurrently.
      if (!exists()) throw thrown
    })
  const paths = await operations.volumes.places.run(request, undefined)
  return json(viewOf(findVolume(gateway.state(), target.name, request.caller), paths), 201)
}

export const remove: Act<[text: string]> = async ({ gateway, operations }, request, text) => {
  const isForced = boolOf(request, 'force')
  const state = gateway.state()
  if (isForced && !isKnown(state, text, request)) return empty()
  const { name, isMade } = findVolume(state, text, request.caller)
  const users = usersOfVolumes(state).get(name) ?? []
  if (users.length > 0)
    throw conflict(`remove ${text}: volume is in use - [${users.map(({ id }) => id).join(', ')}]`)
  if (isMade) await operations.volumes.remove.run(request, { name, isForced })
  return empty()
}

const isKnown = (state: State, text: string, { caller }: ApiRequest): boolean => {
  const { name } = withoutNode(state, text)
  return allVolumes(state, caller).some(volume => volume.name === text || volume.name === name)
}

export const prune = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const { gateway, operations } = deps
  const state = gateway.state()
  // Since API 1.42, named volumes are pruned only with the `all` filter.
  const isAll = isApiBelow(request, '1.42')
  const matches = pruneFilter(request, state, isAll)
  const unused = allVolumes(state, request.caller)
    .filter(matches)
    .map(({ name }) => name)
  const sizes = unused.length === 0 ? [] : await operations.volumes.list.run(request, undefined)
  const removed = await removeAll(deps, request, unused)
  const bytes = sizes.filter(({ spec }) => removed.includes(spec.name)).map(({ bytes: size }) => size ?? 0)
  return json({ VolumesDeleted: removed, SpaceReclaimed: bytes.reduce((sum, size) => sum + size, 0) })
}

/** Skips volumes that are now in use or whose node is unreachable. Returns the names of the removed volumes. */
const removeAll = async (
  { operations }: DockerDeps,
  { caller, signal, requestId }: Pick<ApiRequest, 'caller' | 'signal' | 'requestId'>,
  names: readonly string[],
): Promise<readonly string[]> => {
  const removed: string[] = []
  for (const [number, name] of names.entries()) {
    // As in Docker, each volume is removed separately, not in one transaction.
    const call = { caller, signal, requestId: `${requestId}.volume${number}` }
    try {
      await operations.volumes.remove.run(call, { name, isForced: false })
      removed.push(name)
    } catch (thrown) {
      const isBusy = hasCode(thrown, 'E_CONFLICT', 'E_NOT_FOUND', 'E_UNREACHABLE')
      if (!isBusy) throw thrown
    }
  }
  return removed
}

/** `docker rm -v`: removes the anonymous volumes of a removed workload, unless other containers mount them. */
export const removeAnonymous = async (
  deps: DockerDeps,
  request: Pick<ApiRequest, 'caller' | 'signal' | 'requestId'>,
  spec: WorkloadSpec,
): Promise<void> => {
  const state = deps.gateway.state()
  const users = usersOfVolumes(state)
  const unused = volumesOf(spec).filter(
    name => isAnonymousVolume(name) && !users.has(name) && state.objects.has(volumeKey(name)),
  )
  await removeAll(deps, request, unused)
}

const FIELDS = fieldTable({
  Name: 'stored',
  Driver: 'stored',
  DriverOpts: 'stored',
  Labels: 'stored',
  ClusterVolumeSpec: { refused: 'Tutti has no CSI plugins; use NFS, CIFS or a volume plugin' },
})

const NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/

export type AcceptedVolume = {
  /** Empty for an anonymous volume. */
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly driver: string
  readonly options: Readonly<Record<string, string>>
}

/**
 * Validates the body. `bare` strips the node and namespace from a name. Throws a Failure, with Docker's wording where
 * Docker has one.
 */
export const acceptVolume = (received: Json, bare: (name: string) => string): AcceptedVolume => {
  checkFields(FIELDS, received)
  const body = new DocumentReader(received)
  const name = body.text('Name', '')
  const driver = body.text('Driver', '') || 'local'
  const reject = (why: string) => new Failure('E_INVALID', `create ${name}: ${why}`)
  const own = bare(name)
  if (own.length === 1)
    throw reject('volume name is too short, names should be at least two alphanumeric characters')
  if (name !== '' && !NAME.test(own))
    throw reject(
      `"${name}" includes invalid characters for a local volume name, only "[a-zA-Z0-9][a-zA-Z0-9_.-]" are allowed. If you intended to pass a host directory, use absolute path`,
    )
  const options = body.textMap('DriverOpts')
  const problem = driver === 'local' ? validateLocalOptions(options) : null
  if (problem !== null) throw reject(problem)
  return { name, labels: body.textMap('Labels'), driver, options }
}
