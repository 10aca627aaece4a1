/** The command lines in hints, examples and the manual use only flags that exist. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { verbNamed } from '../../../../cli/commands/verbs.ts'
import { GLOBAL_OPTIONS } from '../../../../cli/global-options.ts'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
const FLAG = /(?<![\w-])--[a-z][a-z-]*/g
/** A command line ends with its string or code span, at a shell operator, or where another command begins. */
const COMMAND_LINE = /\btutti ([a-z-]+)( [a-z-]+)?((?:(?!tutti |, or | -- | {2}|[·`'"|;&#]).)*)/g

const findUnknownFlags = async (text: string): Promise<readonly string[]> => {
  const unknown: string[] = []
  for (const [line, first = '', second = ''] of text.matchAll(COMMAND_LINE)) {
    const verb = verbNamed(`${first}${second}`) ?? verbNamed(first)
    if (verb === undefined) continue
    const { options = [] } = (await verb.load()).command
    const known = [
      '--help',
      ...[...options, ...GLOBAL_OPTIONS].flatMap(({ flags }) => flags.match(FLAG) ?? []),
    ]
    for (const flag of line.match(FLAG) ?? []) if (!known.includes(flag)) unknown.push(`${verb.name} ${flag}`)
  }
  return unknown
}

test('an unknown flag is found, but not a flag of another command', async () => {
  const text =
    "try: 'tutti start --address HOST --name a    or: tutti run --rm -- ls --all', `tutti token ls --x` --y"
  assert.equal(await findUnknownFlags(text), ['start --address', 'token ls --x'])
})

test('every flag after a tutti command in the sources and the manual exists', async () => {
  const grep = ['-rIE', 'tutti [a-z].*--[a-z]', 'cli', 'node', 'scheduler', 'README.md']
  const lines = execFileSync('grep', grep, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n')
  assert.ok(lines.length > 100, 'command lines are found')
  const problems: string[] = []
  for (const line of lines)
    for (const flag of await findUnknownFlags(line)) problems.push(`${line.split(':')[0]}: ${flag}`)
  assert.equal(problems, [])
})

test('a flag that doctor names without a command is a flag of tutti start', async () => {
  const grep = ['-rhE', '-e', '--[a-z]', 'node/api/operations/doctor']
  const lines = execFileSync('grep', grep, { cwd: ROOT, encoding: 'utf8' }).split('\n')
  const flags = lines.flatMap(line => (line.includes('tutti ') ? [] : (line.match(FLAG) ?? [])))
  assert.ok(flags.includes('--listen'), 'flags are found')
  assert.equal(await findUnknownFlags(`tutti start ${flags.join(' ')}`), [])
})

test.run()
