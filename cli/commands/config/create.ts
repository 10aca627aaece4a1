/**
 * `tutti config create` and `tutti secret create`: store values for containers, from files, standard input or
 * environment variables.
 */
import { argument, type Command, option, usage } from '../../command.ts'
import { report } from '../../output/report.ts'
import { type Kind, readValues, VALUE_OPTIONS } from './values.ts'

const EXAMPLES = {
  config: [
    'tutti config create nginx --from-file nginx.conf',
    'tutti config create app --from-env-file app.env --from-literal MODE=fast',
  ],
  secret: [
    'tutti secret create db-password ./password.txt',
    'openssl rand -hex 24 | tutti secret create db-password -',
    'tutti secret create tls --from-file tls.crt --from-file tls.key',
    'tutti secret create api --from-env API_KEY',
  ],
} as const

export const commandFor = (kind: Kind): Command => ({
  arguments: [
    argument('name', `${kind} name`, 'one'),
    argument('file', 'value of the key "content": a file, or - for standard input', 'optional', {
      completes: 'file',
    }),
  ],
  options: [
    ...VALUE_OPTIONS,
    option('--label <pair>', 'KEY=VALUE', { isRepeatable: true }),
    option('--immutable', 'prevent later changes to the values'),
  ],
  examples: EXAMPLES[kind],
  async run(call, session) {
    const [name = ''] = call.args
    const data = await readValues(call, kind, session)
    if (Object.keys(data).length === 0)
      throw usage(`${name} requires at least one value`, { try: EXAMPLES[kind][0] })
    const labels = call.flags.pairs('label')
    const result = await session.client.putConfig(kind, {
      name,
      data,
      create: true,
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
      ...(call.flags.is('immutable') ? { immutable: true } : {}),
    })
    await report([{ name, result }], session)
  },
})
