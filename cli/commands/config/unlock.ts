/**
 * `tutti secret unlock`: decrypts the secrets of a cluster that was restored on new machines, with the recovery key.
 */
import { argument, type Command, usage } from '../../command.ts'
import { report } from '../../output/report.ts'
import { readSecret } from '../../settings.ts'

const KEY_BYTES_MAX = 4_096

export const command: Command = {
  arguments: [argument('key', 'file:PATH, or - for standard input; default: prompt', 'optional')],
  examples: ['tutti secret unlock file:secrets.key', 'tutti secret unlock'],
  async run({ args: [source] }, session) {
    const { terminal, client, signal } = session
    const key =
      source === '-'
        ? await terminal.readAll(KEY_BYTES_MAX)
        : source === undefined
          ? await terminal.ask('recovery key: ', signal, { isHidden: true })
          : readSecret(source)
    if (key === null)
      throw usage('a recovery key is required', { try: 'tutti secret unlock file:secrets.key' })
    await report([{ name: 'secrets', result: await client.unlock(key.trim()) }], session)
  },
}
