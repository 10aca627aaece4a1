/** `tutti service create`: registers an external service in cluster DNS. */
import { argument, type Command, option, usage } from '../../command.ts'
import { report } from '../../output/report.ts'

export const command: Command = {
  arguments: [argument('service', 'service name', 'one')],
  options: [
    option('--to <address>', 'external endpoint: ADDRESS:PORT', { isRepeatable: true }),
    option('--alias <host>', 'make the service a DNS alias (CNAME) of this host'),
    option(
      '--port <port>',
      'service port; 15432:5432 also opens 15432 on every node; default: the port of --to',
    ),
  ],
  examples: [
    'tutti service create db --to 10.0.0.5:5432 --to 10.0.0.6:5432',
    'tutti service create mail --alias smtp.example.com',
  ],
  async run({ args, flags }, session) {
    const [name = ''] = args
    const [to, alias, port] = [flags.list('to'), flags.text('alias'), flags.text('port')]
    if ((alias === null) === (to.length === 0))
      throw usage('a service requires either --to or --alias', {
        try: `tutti service create ${name} --to 10.0.0.5:5432    or: --alias db.example.com`,
      })
    const result = await session.client.createService({
      name,
      ...(alias === null ? { to } : { alias }),
      ...(port === null ? {} : { port }),
    })
    await report([{ name, result }], session)
  },
}
