/** Container names: validation, conflict detection, random names and `docker rename`. */
import { podsOfSlotKey, podsOfWorkload, type State, slotKey } from '../../../../../scheduler/index.ts'
import { ownName } from '../../../../api/requests/access.ts'
import { empty } from '../../../../api/requests/reply.ts'
import type { Caller } from '../../../../api/requests/request.ts'
import { conflict, invalid } from '../../../../diagnostics/errors.ts'
import { rowId } from '../../../../encoding/row-id.ts'
import { type Container, containersOf, unstartedOf } from '../../model/containers.ts'
import { isPlain } from '../../model/plain.ts'
import type { Act } from '../../protocol/deps.ts'

/** Docker's rule for names, with an optional namespace prefix. */
const NAME = /^(?:[^/]+\/)?[a-zA-Z0-9][a-zA-Z0-9_.-]+$/

/**
 * Returns the namespace-qualified name. Throws E_INVALID, or E_CONFLICT if the name is taken, with the Docker wording
 * that clients match.
 */
export const checkFreeName = (state: State, text: string, caller: Caller): string => {
  if (!NAME.test(text))
    throw invalid(`Invalid container name (${text}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed`)
  const name = ownName(text, caller)
  const id = findHolder(state, name)
  if (id === null) return name
  throw conflict(
    `Conflict. The container name "/${name}" is already in use by container "${id}". You have to remove (or rename) that container to be able to reuse that name.`,
  )
}

/** Returns the ID of the container or multi-container workload that has this name, or null if the name is free. */
const findHolder = (state: State, name: string): string | null => {
  const workload = state.workloads.get(name)
  const pods = [...podsOfWorkload(state, name), ...podsOfSlotKey(state, name)]
  const containers = [
    ...(workload === undefined ? [] : unstartedOf(state, workload)),
    ...pods.flatMap(pod => containersOf(state, pod)),
  ]
  const holder = containers.find(container => container.name === name || container.name === slotKey(name, 1))
  if (workload === undefined) return holder?.name === name ? holder.id : null
  return holder?.id ?? rowId(state.cluster?.id ?? '', workload)
}

const ADJECTIVES =
  'agile amber bold brave breezy bright brisk calm candid clever cosy crisp deft eager fair fleet fond frank gentle glad golden grand happy hardy honest jolly keen kind lively loyal lucid mellow merry mild modest neat noble nimble patient placid plucky polite prompt proud quick quiet ready serene sharp silver smart snug sober spry steady sunny swift tidy upbeat vivid warm wise witty zesty'.split(
    ' ',
  )
const INSTRUMENTS =
  'accordion bagpipe balalaika banjo bassoon bongo bugle carillon castanet celesta cello charango clarinet clavichord cornet cowbell cymbal djembe dulcimer fiddle flute glockenspiel gong guitar harmonica harp harpsichord horn kalimba kazoo koto lute lyre mandolin maraca marimba oboe ocarina organ panpipe piano piccolo recorder saxophone shawm sitar spinet tabla tambourine theremin timpani triangle trombone trumpet tuba ukulele vibraphone viola violin xylophone zither'.split(
    ' ',
  )

const HEX_DIGITS = 8

/** `randomId` must return at least 32 random bits in its leading hexadecimal digits. */
export const randomName = (state: State, randomId: () => string): string => {
  for (let attempt = 1; ; attempt++) {
    const number = Number.parseInt(randomId().slice(0, HEX_DIGITS), 16)
    const adjective = ADJECTIVES[number % ADJECTIVES.length]
    const instrument = INSTRUMENTS[Math.floor(number / ADJECTIVES.length) % INSTRUMENTS.length]
    // Most names are free. After a collision, a numeric suffix guarantees that the loop ends.
    const name = `${adjective}_${instrument}${attempt === 1 ? '' : attempt}`
    if (findHolder(state, name) === null) return name
  }
}

export const renameContainer: Act<[Container]> = async ({ gateway, operations }, request, container) => {
  const state = gateway.state()
  const { workload: name } = container.pod
  const to = (request.query.name ?? '').replace(/^\//, '')
  if (to === '') throw invalid('Neither old nor new names may be empty')
  const workload = state.workloads.get(name)
  if (workload === undefined || !isPlain(workload) || container.name !== name)
    throw conflict({
      message: `${container.name} cannot be renamed`,
      why: `it is a pod of the workload ${name}, and is named after it`,
      try: 'tutti apply with another name, and then tutti rm',
    })
  if (to === name) throw invalid('Renaming a container with the same name as its current name')
  await operations.containers.rename.run(request, { name, to: checkFreeName(state, to, request.caller) })
  return empty()
}
