/**
 * Prevents a node from starting while another process runs with a copy of its data directory, and so with the same
 * identity.
 */
import type { Clock } from '../async/clock.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { type DuplicateCheck, findDuplicate } from '../membership/duplicate.ts'
import { generateIdentity } from '../transport/identity.ts'
import { createLibp2pTransport } from '../transport/libp2p.ts'

/** Throws E_CONFLICT, with the address of the running process. */
export const rejectDuplicate = async (
  options: Omit<DuplicateCheck, 'openTemporary'> & {
    readonly name: string
    readonly directory: string
    readonly clock: Clock
    readonly log: Log
  },
): Promise<void> => {
  const { name, directory, clock, log } = options
  const openTemporary = async () => {
    const { privateKey } = await generateIdentity()
    const temporary = await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log })
    await temporary.start()
    return temporary
  }
  const address = await findDuplicate({ ...options, openTemporary })
  if (address === null) return
  throw new Failure('E_CONFLICT', {
    message: `node ${name} already runs at ${address}`,
    why: `its data directory was copied: ${directory} has the same identity, and a node can only run once`,
    try: `to move the node here, stop it there first; to add this machine as another node: tutti start --data NEW-DIRECTORY --join ${address} --token TOKEN`,
    facts: { name, address },
  })
}
