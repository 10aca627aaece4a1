/**
 * `tutti repair`: replaces the damaged log of a stopped node with the state of the other nodes. The node keeps its
 * identity and its pods.
 */
import { resolve } from 'node:path'
import { defaultDataDirectory } from '../../../node/files/paths.ts'
import { type Command, option, usage } from '../../command.ts'
import { readJoinToken } from '../../join-token.ts'
import { escapeLine } from '../../output/escape.ts'

export const command: Command = {
  options: [
    option('--data <directory>', 'data directory of the stopped node', { completes: 'file' }),
    option('--join <address>', 'HOST:PORT of a member, if this node knows none that is reachable'),
    option('--token <token>', 'join token, file:PATH, or - for standard input (or TUTTI_TOKEN)'),
    option('--force', 'replace the log even if no damage is found'),
  ],
  examples: [
    'tutti repair',
    'tutti repair --data /var/lib/tutti',
    'tutti repair --force --join 10.0.0.11:7701 --token file:/run/token',
  ],
  timeoutMs: 120_000,
  async run(call, session) {
    const { flags } = call
    const directory = resolve(flags.text('data') ?? defaultDataDirectory())
    const address = flags.text('join')
    const token = address === null ? null : await readJoinToken(call, session)
    if (address !== null && token === null)
      throw usage('--join requires a token, which identifies the cluster', {
        try: 'on that member: tutti token create',
      })
    const [{ repairNode }, { systemClock }, { silentLog }] = await Promise.all([
      import('../../../node/recovery/repair.ts'),
      import('../../../node/async/clock.ts'),
      import('../../../node/diagnostics/log.ts'),
    ])
    const repaired = await repairNode({
      directory,
      isForced: flags.is('force'),
      seed: address === null || token === null ? null : { address, token },
      clock: systemClock(),
      log: silentLog,
    })
    session.terminal.note(
      `${session.errorStyle.done} ${escapeLine(repaired.name)} has the state as of entry ${repaired.index}; the cluster has admitted it again\n` +
        `   found: ${escapeLine(repaired.damage)}\n` +
        `   previous data: ${escapeLine(repaired.keptIn)}\n` +
        `   start it: ${session.ownName} start --data ${escapeLine(directory)}\n`,
    )
  },
}
