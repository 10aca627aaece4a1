/** `tutti sites share`: allows other namespaces to serve sites on a hostname. */
import { argument, type Command } from '../../command.ts'
import { report } from '../../output/report.ts'

export const command: Command = {
  arguments: [
    argument('hostname', 'hostname, wildcard, or * for the catch-all', 'one'),
    argument('namespace', 'namespaces that may use it, in addition to its owner', 'many'),
  ],
  examples: ['tutti sites share example.com blog shop', "tutti sites share '*.apps.example.com' red blue"],
  async run({ args }, session) {
    const [host = '', ...namespaces] = args
    await report([{ name: host, result: await session.client.shareSite({ host, namespaces }) }], session)
  },
}
