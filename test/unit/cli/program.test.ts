import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { VERBS, verbNamed } from '../../../cli/commands/verbs.ts'
import { COMMANDS } from '../../../cli/foreign-commands.ts'
import { GLOBAL_OPTIONS } from '../../../cli/global-options.ts'
import { fullHelpText } from '../../../cli/help-screens.ts'
import { makeStyle } from '../../../cli/output/style.ts'
import { HelpRequested, helpText, readCall, readRequest } from '../../../cli/program.ts'
import type { Failure } from '../../../node/diagnostics/errors.ts'

const wordsOf = (argv: readonly string[]): readonly [string | undefined, readonly string[]] => {
  const request = readRequest(argv)
  return [request.verb?.name, request.type === 'call' ? request.words : []]
}

const refusalOf = async (argv: readonly string[]): Promise<Failure> => {
  try {
    const request = readRequest(argv)
    if (request.type === 'call') readCall(request.verb, (await request.verb.load()).command, request.words)
  } catch (thrown) {
    return thrown as Failure
  }
  throw new Error(`${argv.join(' ')} was accepted`)
}

const callOf = async (argv: readonly string[]): Promise<ReturnType<typeof readCall>> => {
  const request = readRequest(argv)
  if (request.type !== 'call') throw new Error('the arguments request help')
  return readCall(request.verb, (await request.verb.load()).command, request.words)
}

test('global flags may come before and after the command', () => {
  assert.equal(wordsOf(['-o', 'json', 'ps', 'web']), ['ps', ['-o', 'json', 'web']])
  assert.equal(wordsOf(['--ascii', 'ps', '-q']), ['ps', ['--ascii', '-q']])
  assert.equal(wordsOf(['--connect', 'unix:/x', 'token', '-q', 'ls']), [
    'token ls',
    ['--connect', 'unix:/x', '-q'],
  ])
})

test('no arguments, help and --version are recognized', () => {
  assert.equal(readRequest([]), { type: 'help', verb: null })
  assert.equal(readRequest(['--help']), { type: 'help', verb: null })
  assert.is(readRequest(['help', 'ps']).verb?.name, 'ps')
  assert.is(readRequest(['help', 'token', 'create']).verb?.name, 'token create')
  assert.is(readRequest(['--version']).verb?.name, 'version')
})

test('a mistyped command, subcommand or flag gets a suggestion', async () => {
  assert.match((await refusalOf(['scael', 'web=5'])).why ?? '', /did you mean "scale"/)
  assert.match((await refusalOf(['token'])).message, /requires a subcommand: create, ls, revoke/)
  assert.match((await refusalOf(['token', 'creat'])).message, /requires a subcommand/)
  const flag = await refusalOf(['ps', '--wach'])
  assert.match(flag.message, /unknown option '--wach'/)
  assert.match(flag.why ?? '', /--watch/)
  assert.is(flag.code, 'E_USAGE')
})

test('docker and kubectl commands get their Tutti equivalent as a hint', async () => {
  for (const [line, same] of [
    ['get services', 'tutti services'],
    ['get nodes', 'tutti nodes'],
    ['get pods', 'tutti ps'],
    ['node ls', 'tutti nodes'],
    ['delete web', 'tutti rm NAME'],
  ] as const) {
    const refusal = await refusalOf(line.split(' '))
    assert.is(refusal.hint, same, line)
    assert.is(refusal.why, `did you mean "${same}"?`)
  }
  assert.is((await refusalOf(['run', '--replicas', '3', 'nginx'])).why, 'did you mean --count?')
  assert.is((await refusalOf(['scale', 'web', '--replicas=3'])).hint, 'tutti scale web=3')
  assert.match((await refusalOf(['service', 'create', '--name', 'web'])).hint ?? '', /^tutti run --name/)
  assert.is(readRequest(['-v']).verb?.name, 'version')
})

test('the hint for an unknown flag depends on the command', async () => {
  assert.is((await refusalOf(['rm', '-f', 'web'])).hint, 'tutti rm NAME')
  assert.is((await refusalOf(['run', '-f', 'web.yaml'])).hint, 'tutti apply -f FILE')
  assert.is((await refusalOf(['ps', '-f'])).hint, 'tutti ps --help')
  assert.is((await refusalOf(['ps', '-v'])).why, undefined)
})

test('hints for docker and kubectl commands are valid, and shadow no Tutti command', async () => {
  for (const [theirs, command] of COMMANDS) {
    assert.is(verbNamed(theirs), undefined, `${theirs} is a command of Tutti`)
    const words = command.replace(/^tutti /, '').split(' ')
    await callOf(words)
  }
})

test('no example has an unquoted character that a shell would expand', async () => {
  for (const verb of VERBS) {
    const { command } = await verb.load()
    for (const example of command.examples)
      assert.not.match(example.replace(/'[^']*'/g, ''), /[$*`]/, example)
  }
})

test('missing arguments, excess arguments and invalid choices are rejected', async () => {
  assert.match((await refusalOf(['scale'])).message, /missing required argument/)
  assert.match((await refusalOf(['nodes', '-o', 'xml'])).message, /Allowed choices are table, wide/)
  assert.match((await refusalOf(['status', 'web'])).message, /too many arguments/)
  assert.match((await refusalOf(['ps', '-o'])).message, /argument missing/)
})

test('run passes on all arguments after -- unchanged', async () => {
  const call = await callOf(['run', '--name', 'web', 'nginx', '--', '-x', '--help', '--'])
  assert.equal(call.args, ['nginx'])
  assert.equal(call.rest, ['-x', '--help', '--'])
  assert.is(call.flags.text('name'), 'web')
  assert.is((await callOf(['run', '--name', 'web', 'nginx'])).rest, null)
})

test('repeatable flags accumulate, and pairs and numbers are validated', async () => {
  const { flags } = await callOf(['run', '--name', 'w', '-e', 'A=1', '-e', 'B=x=y', '--count', 'x', 'img'])
  assert.equal(flags.pairs('env'), { A: '1', B: 'x=y' })
  assert.throws(
    () => flags.whole('count'),
    (thrown: Failure) => /--count must be an integer/.test(thrown.message),
  )
  const wrong = (await callOf(['run', '-e', 'A', 'img'])).flags
  assert.throws(
    () => wrong.pairs('env'),
    (thrown: Failure) => thrown.code === 'E_USAGE',
  )
})

test('every command loads, has help with examples, and clashes with no global flag', async () => {
  for (const verb of VERBS) {
    const { command } = await verb.load()
    const text = helpText(verb, command)
    assert.match(text, new RegExp(`Usage: tutti ${verb.name}`), verb.name)
    assert.ok(command.examples.length > 0, `${verb.name} has an example`)
    const names = [...(command.options ?? []), ...GLOBAL_OPTIONS].flatMap(
      option => option.flags.match(/(?<=^|, )--?[\w-]+/g) ?? [],
    )
    assert.is(new Set(names).size, names.length, `${verb.name}: ${names.join(' ')}`)
    assert.throws(
      () => readCall(verb, command, ['--help']),
      (thrown: Error) => thrown instanceof HelpRequested,
    )
    assert.match(
      fullHelpText(makeStyle({ isAscii: false, hasColour: false })),
      new RegExp(`^ {2}${verb.name} +${verb.summary.slice(0, 10)}`, 'm'),
    )
    assert.ok(
      helpText(verb, command, 80)
        .split('Examples:')[0]
        ?.split('\n')
        .every(line => line.length <= 80),
      `the help of ${verb.name} fits 80 columns`,
    )
  }
})

test.run()
