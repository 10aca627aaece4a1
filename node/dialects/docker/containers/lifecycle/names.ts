/** Names of containers: which are allowed, which are taken, one for a container that its client gives none, and `docker rename`. */
import { type State, slotKey } from '../../../../../scheduler/index.ts'
import { ownName } from '../../../../api/requests/access.ts'
import { empty } from '../../../../api/requests/reply.ts'
import type { Caller } from '../../../../api/requests/request.ts'
import { conflict, invalid } from '../../../../diagnostics/errors.ts'
import { rowId } from '../../../../encoding/row-id.ts'
import type { Act } from '../../deps.ts'
import { type Container, containersOf, unstartedOf } from '../containers.ts'
import { isPlain } from '../plain.ts'

/** As an engine has them. Behind a namespace, too. */
const NAME = /^(?:[^/]+\/)?[a-zA-Z0-9][a-zA-Z0-9_.-]+$/

/** Returns the name with its namespace. Throws E_INVALID, and E_CONFLICT in Docker's words when it is taken: clients look for them. */
export const checkFreeName = (state: State, text: string, caller: Caller): string => {
  if (!NAME.test(text))
    throw invalid(`Invalid container name (${text}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed`)
  const name = ownName(text, caller)
  const id = holderOf(state, name)
  if (id === null) return name
  throw conflict(
    `Conflict. The container name "/${name}" is already in use by container "${id}". You have to remove (or rename) that container to be able to reuse that name.`,
  )
}

/** The id of the container with this name, or that of a workload with several. */
const holderOf = (state: State, name: string): string | null => {
  const workload = state.workloads.get(name)
  const pods = [...(state.podsByWorkload.get(name) ?? []), ...(state.podsBySlot.get(name) ?? [])]
  const containers = [
    ...(workload === undefined ? [] : unstartedOf(state, workload)),
    ...pods.flatMap(id => containersOf(state, state.pods.get(id)!)),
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

/** `randomId`: with at least 32 random bits in its first hexadecimal digits. */
export const randomName = (state: State, randomId: () => string): string => {
  for (let attempt = 1; ; attempt++) {
    const number = Number.parseInt(randomId().slice(0, HEX_DIGITS), 16)
    const [adjective, instrument] = [
      ADJECTIVES[number % ADJECTIVES.length],
      INSTRUMENTS[Math.floor(number / ADJECTIVES.length) % INSTRUMENTS.length],
    ]
    // Most are free. A number makes it certain.
    const name = `${adjective}_${instrument}${attempt === 1 ? '' : attempt}`
    if (holderOf(state, name) === null) return name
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
