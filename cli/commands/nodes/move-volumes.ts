/** `--move-volumes` of `tutti drain` and `tutti leave`: waits until the nodes have no volumes, and shows the progress. */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { VolumeMoveView } from '../../../node/dialects/native/schema/volumes.ts'
import { type CommandContext, type OptionSpec, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'

export const MOVE_VOLUMES_OPTION: OptionSpec = option(
  '--move-volumes',
  'also move the volumes, with their pods',
)

const POLL_MS = 500

const describeMove = ({ name, to, phase, error }: VolumeMoveView): string =>
  escapeLine(`${name} to ${to}: ${error === null ? phase?.replace('-', ' ') : `${error}; retrying`}`)

/** Throws E_CONFLICT if a volume stays, because its move was cancelled. */
export const waitForVolumes = async (nodes: readonly string[], session: CommandContext): Promise<void> => {
  const { client, terminal, errorStyle, signal } = session
  const isLeft = ({ node }: { readonly node: string | null }): boolean =>
    node !== null && nodes.includes(node)
  const printed = new Map<string, string>()
  let names = (await client.volumes()).filter(isLeft).map(({ name }) => name)
  while (names.length > 0) {
    const moves = (await Promise.all(names.map(name => client.volumeMove(name)))).filter(isLeft)
    for (const move of moves) {
      if (move.to === null)
        throw new Failure('E_CONFLICT', {
          message: `volume ${move.name} stays on ${move.node}`,
          why: 'its move was cancelled, as after repeated failures (tutti events), or the volume is new',
          try: `repeat the command, or let its pods start there again: tutti activate ${move.node}`,
        })
      const line = describeMove(move)
      if (printed.get(move.name) !== line) terminal.note(`${errorStyle.state('moving')} ${line}\n`)
      printed.set(move.name, line)
    }
    names = moves.map(({ name }) => name)
    if (names.length > 0) await pause(POLL_MS, undefined, { signal })
  }
}
