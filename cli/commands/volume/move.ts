/**
 * `tutti volume move`: copies a volume's data to another node. Its pods are stopped during the copy, and then run on
 * that node.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report } from '../../output/report.ts'
import { nodeName } from '../../target.ts'

const POLL_MS = 250

/** Resolves when the volume is on the target node. Throws E_CONFLICT if the move is cancelled. */
const untilMoved = async (
  name: string,
  target: string,
  { client, signal }: CommandContext,
): Promise<void> => {
  for (;;) {
    const volume = (await client.volumes()).find(each => each.name === name)
    if (volume?.node === target && volume.movingTo === null) return
    if (volume?.movingTo !== target)
      throw new Failure('E_CONFLICT', {
        message: `volume ${name} is no longer moving to ${target}`,
        why: volume === undefined ? 'it was removed' : 'another command changed the move',
        try: 'tutti volume ls',
      })
    await pause(POLL_MS, undefined, { signal })
  }
}

export const command: Command = {
  arguments: [
    argument('volume', 'volume name', 'one'),
    argument('node', 'target node', 'one', { completes: 'node' }),
  ],
  options: [DETACH_OPTION, option('--force', 'move without the data, if its node has left the cluster')],
  examples: ['tutti volume move data birch', 'tutti volume move -d data birch'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run({ args, flags }, session) {
    const [name = '', node = ''] = args
    const target = nodeName(node)
    const result = await session.client.moveVolume(name, { to: target, force: flags.is('force') })
    await report([{ name, result }], session)
    if (flags.is('detach')) return
    await untilMoved(name, target, session)
    session.terminal.note(`${session.errorStyle.done} ${name} is on ${target}\n`)
  },
}
