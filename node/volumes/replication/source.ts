/** The owner's side of copies, moves and backups: decides whether its files may be read as the volume's data. */
import { conflict, type Failure } from '../../diagnostics/errors.ts'
import type { ReadRequest } from '../files/volume-files.ts'
import { userOnNode } from '../responder.ts'
import { type Context, type KnownVolume, readState, requireVolume } from './context.ts'

const hasCopy = ({ standbys }: KnownVolume): boolean => standbys.some(({ copy }) => copy !== undefined)

const lostFiles = (volume: KnownVolume): Failure =>
  conflict({
    message: `the files of volume ${volume.name} are missing on its node`,
    why: 'its disk may have been replaced, or may not be mounted',
    try: `tutti volume ${hasCopy(volume) ? 'promote' : 'restore'} ${volume.name}`,
  })

/**
 * Throws if the volume had files, and its directory is now missing, or empty and new. Returns true if the same directory
 * has been emptied, which an application may do.
 */
export const checkFiles = async (context: Context, volume: KnownVolume): Promise<boolean> => {
  const { ledger } = context
  const live = await context.inspect(volume.name)
  const { directory } = ledger.entryOf(volume)
  if (live?.isEmpty === false) {
    if (directory !== live.id) await ledger.update(volume, { directory: live.id })
    return false
  }
  if (directory === null) return false
  if (directory === undefined) {
    // Every capture is recorded here first, so a copy without a record means that the record was lost too.
    if (hasCopy(volume)) throw lostFiles(volume)
    await ledger.update(volume, { directory: null })
    return false
  }
  if (live?.id !== directory) throw lostFiles(volume)
  return true
}

const checkOwner = ({ self }: Context, { name, node, pending }: KnownVolume): void => {
  if (node !== self) throw conflict(`volume ${name} is no longer on this node`)
  if (pending !== undefined) throw conflict(`the files of volume ${name} are being replaced`)
}

export const checkSource = async (context: Context, names: readonly string[]): Promise<void> => {
  const state = await readState(context)
  for (const volume of names.map(name => requireVolume(state, name))) {
    checkOwner(context, volume)
    await checkFiles(context, volume)
  }
}

/** The read barrier keeps a node that returns with an outdated replica from serving diverged files. */
export const authorizeRead = async (context: Context, request: ReadRequest): Promise<void> => {
  const { from, source, purpose } = request
  const state = await readState(context)
  for (const volume of request.names.map(name => requireVolume(state, name))) {
    const { name } = volume
    checkOwner(context, volume)
    if (purpose.type === 'copy') {
      if (source !== 'capture' || !volume.standbys.some(({ node }) => node === from))
        throw conflict(`the requesting node is not a standby of volume ${name}`)
      if ((await checkFiles(context, volume)) && hasCopy(volume))
        throw conflict({
          message: `volume ${name} has become empty`,
          why: 'an empty volume does not replace a standby copy that has files',
        })
      continue
    }
    const isFinal = purpose.type === 'move'
    const isTarget = volume.movingTo === from || (purpose.type === 'pre-copy' && volume.move?.to === from)
    if (!isTarget || !(isFinal || purpose.type === 'pre-copy'))
      throw conflict(`volume ${name} is not moving to the requesting node`)
    if (isFinal && userOnNode(state, name, context.self) !== null)
      throw conflict(`a pod still uses volume ${name}`)
    if (volume.isGuarded) await checkFiles(context, volume)
  }
}
