/** `tutti secret recovery-key`: creates the key that decrypts the secrets in backups. The key is shown only once. */
import type { Command } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'

export const command: Command = {
  examples: ['tutti secret recovery-key > secrets.key'],
  async run(_call, { client, terminal }) {
    const { key } = await client.createRecoveryKey()
    terminal.note(
      'This key opens the backup targets and decrypts the secrets of future backups, on any machine. Store it apart from them.\n' +
        'It replaces the previous key.\n',
    )
    await terminal.write(`${escapeLine(key)}\n`)
  },
}
