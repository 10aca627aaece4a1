/**
 * `tutti config show` prints a config with its values. `tutti secret show` prints only metadata, because nodes never
 * return secret values.
 */
import { isUtf8 } from 'node:buffer'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { ConfigView } from '../../../node/dialects/native/schema/configs.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { escapeLine, escapeText } from '../../output/escape.ts'
import { printOne } from '../../output/list.ts'
import type { Style } from '../../output/style.ts'
import { factLines } from '../../output/table.ts'
import type { Kind } from './values.ts'

const KEY_OPTIONS = [
  option('--key <key>', 'print only the raw value of this key'),
  option('--from-version <number>', 'show an earlier version'),
]

export const commandFor = (kind: Kind): Command => ({
  arguments: [argument('name', `${kind} name`, 'one', { completes: kind })],
  options: kind === 'config' ? KEY_OPTIONS : [],
  examples:
    kind === 'config'
      ? ['tutti config show nginx', 'tutti config show nginx --key nginx.conf > nginx.conf']
      : ['tutti secret show db-password'],
  async run({ args: [name = ''], flags }, session) {
    const view = await session.client.config(kind, name, flags.whole('fromVersion', 1))
    const key = flags.text('key')
    if (key !== null) await printValue(view, key, session)
    else await printOne(view, view.name, () => formatConfig(view, session.style), session)
  },
})

const printValue = async (
  { name, data = {} }: ConfigView,
  key: string,
  session: CommandContext,
): Promise<void> => {
  const value = data[key]
  if (value === undefined)
    throw new Failure('E_NOT_FOUND', {
      message: `${name} has no key ${key}`,
      try: `one of: ${Object.keys(data).join(', ')}`,
    })
  const bytes = Buffer.from(value, 'base64')
  const { terminal } = session
  // Escapes only for a terminal, which would interpret control characters. Pipes get the exact bytes.
  if (terminal.isOutputTTY) await terminal.write(escapeText(String(bytes)))
  else terminal.streams.output.write(bytes)
}

const formatConfig = (view: ConfigView, style: Style): readonly string[] => {
  const { kind, name, version, usedBy, immutable, keys, data } = view
  const facts = [
    [kind, escapeLine(name)],
    ['version', `${version}${immutable ? ', immutable' : ''}`],
    ['used by', escapeLine(usedBy.join(', ')) || 'no workload'],
    ['keys', escapeLine(keys.join(', ')) || 'none'],
  ] as const
  const lines = [...factLines(facts, style)]
  for (const [key, value] of Object.entries(data ?? {})) {
    const bytes = Buffer.from(value, 'base64')
    const text = isUtf8(bytes) ? escapeText(String(bytes)).trimEnd() : `${bytes.length} bytes of binary data`
    lines.push('', style.paint('dim', `── ${escapeLine(key)}`), text)
  }
  return lines
}
