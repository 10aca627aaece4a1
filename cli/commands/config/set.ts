/** `tutti config set` and `tutti secret set`: update values. The workloads that use them get a rolling update. */
import { argument, type Command, option, usage } from '../../command.ts'
import { report } from '../../output/report.ts'
import { type Kind, readValues, VALUE_OPTIONS } from './values.ts'

export const commandFor = (kind: Kind): Command => ({
  arguments: [
    argument('name', `${kind} name`, 'one', { completes: kind }),
    argument('file', 'value of the key "content": a file, or - for standard input', 'optional', {
      completes: 'file',
    }),
  ],
  options: [
    ...VALUE_OPTIONS,
    option('--from-version <number>', 'restore the values of an earlier version'),
    option('--remove <key>', 'remove this key', { isRepeatable: true }),
    option('--replace', 'remove all keys that are not given'),
  ],
  examples: [
    kind === 'secret'
      ? 'openssl rand -hex 24 | tutti secret set db-password -'
      : 'tutti config set nginx --from-file nginx.conf',
    `tutti ${kind} set app --from-version 2`,
    `tutti ${kind} set app --remove OLD_KEY`,
  ],
  async run(call, session) {
    const [name = ''] = call.args
    const data = await readValues(call, kind, session)
    const version = call.flags.whole('fromVersion', 1)
    const removeKeys = call.flags.list('remove')
    if (Object.keys(data).length === 0 && version === null && removeKeys.length === 0)
      throw usage('there is nothing to change', { try: `tutti ${kind} set ${name} FILE` })
    const result = await session.client.putConfig(kind, {
      name,
      data,
      ...(version === null ? {} : { version }),
      ...(removeKeys.length === 0 ? {} : { removeKeys }),
      ...(call.flags.is('replace') ? { replace: true } : {}),
    })
    await report([{ name, result }], session)
  },
})
