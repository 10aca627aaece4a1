/** Parses a command line into a command and its flags, renders help, and suggests corrections for typos. */
import { CommanderError, Option, Command as Parser } from 'commander'
import { nearest } from '../node/api/manifests/nearest.ts'
import type { Failure } from '../node/diagnostics/errors.ts'
import {
  type ArgumentSpec,
  type Call,
  type Command,
  Flags,
  type OptionSpec,
  usage,
  type Verb,
} from './command.ts'
import { NOUNS, VERBS, verbNamed } from './commands/verbs.ts'
import { adviceForFlag, commandForForeign } from './foreign-commands.ts'
import { GLOBAL_OPTIONS } from './global-options.ts'
import { pageOf, topicNames } from './help-topics.ts'

const VALUE_FLAGS = new Set(['-o', '--output', '--connect', '--context', '--consistency', '--timeout'])

/** The meaning of a command line: a command with its arguments, or one of the help screens. */
export type Request =
  | { readonly type: 'call'; readonly verb: Verb; readonly words: readonly string[] }
  | { readonly type: 'help'; readonly verb: Verb | null }
  | { readonly type: 'all'; readonly verb: null }
  | { readonly type: 'subcommands'; readonly verb: null; readonly noun: string }
  | { readonly type: 'topic'; readonly verb: null; readonly topic: string }

/** Finds the command, skipping global flags. Throws E_USAGE with a suggestion if the command is unknown. */
export const readRequest = (argv: readonly string[]): Request => {
  const at = verbPosition(argv, 0)
  const flagsBefore = argv.slice(0, at)
  const first = argv[at]
  if (first === undefined) {
    if (flagsBefore.some(flag => ['--version', '-V', '-v'].includes(flag))) {
      return { type: 'call', verb: verbNamed('version') as Verb, words: [] }
    }
    return readHelpRequest(argv)
  }
  if (first === 'help') return readHelpRequest(argv.toSpliced(at, 1))
  const verb = verbNamed(first)
  const secondAt = verbPosition(argv, at + 1)
  const both = `${first} ${argv[secondAt] ?? ''}`.trim()
  // A command may also have subcommands: `shares` and `shares set`.
  if (verb !== undefined && (both === first || !NOUNS.has(first) || verbNamed(both) === undefined))
    return { type: 'call', verb, words: [...flagsBefore, ...argv.slice(at + 1)] }
  if (!NOUNS.has(first)) return { type: 'help', verb: find(first, argv[at + 1]) }
  if (both === first && argv.some(isHelp)) return { type: 'subcommands', verb: null, noun: first }
  const words = [...flagsBefore, ...argv.slice(at + 1, secondAt), ...argv.slice(secondAt + 1)]
  return { type: 'call', verb: find(both), words }
}

const isHelp = (word: string | undefined): boolean => word === '--help' || word === '-h'

/** `words` are the arguments of `tutti help`. */
const readHelpRequest = (words: readonly string[]): Request => {
  const subject = words
    .filter((word, at) => !word.startsWith('-') && !VALUE_FLAGS.has(words[at - 1] ?? ''))
    .join(' ')
  if (subject === '' || subject === 'help')
    return { type: words.includes('--all') || words.includes('-a') ? 'all' : 'help', verb: null }
  // A topic takes precedence over a command of the same name (`images`). Its page ends with a pointer to `--help`.
  if (pageOf(subject) !== null) return { type: 'topic', verb: null, topic: subject }
  if (verbNamed(subject) === undefined && NOUNS.has(subject))
    return { type: 'subcommands', verb: null, noun: subject }
  const isCommand = verbNamed(subject) !== undefined || commandForForeign(subject) !== null
  if (isCommand || NOUNS.has(subject.split(' ')[0] ?? '')) return { type: 'help', verb: find(subject) }
  const guess = nearest(subject, [...topicNames(), ...VERBS.map(each => each.name), ...NOUNS])
  throw usage(`there is no command or topic "${subject}"`, {
    ...(guess === null ? {} : { why: `did you mean "${guess}"?` }),
    try: `tutti help ${guess ?? '--all'}`,
  })
}

const verbPosition = (argv: readonly string[], from: number): number => {
  let at = from
  while (at < argv.length && argv[at]?.startsWith('-') && argv[at] !== '--') {
    at += VALUE_FLAGS.has(argv[at] ?? '') ? 2 : 1
  }
  return argv[at] === '--' ? argv.length : at
}

const find = (name: string, next = ''): Verb => {
  const verb = verbNamed(name)
  if (verb !== undefined) return verb
  const equivalent = commandForForeign(`${name} ${next}`) ?? commandForForeign(name)
  if (equivalent !== null)
    throw usage(`there is no command "${name}"`, { why: `did you mean "${equivalent}"?`, try: equivalent })
  const noun = name.split(' ')[0] ?? ''
  if (NOUNS.has(noun)) {
    const known = VERBS.filter(each => each.name.startsWith(`${noun} `)).map(each =>
      each.name.slice(noun.length + 1),
    )
    throw usage(`tutti ${noun} requires a subcommand: ${known.join(', ')}`, {
      try: `tutti ${noun} ${known[0]}`,
    })
  }
  const guess = nearest(name, [...VERBS.map(each => each.name), ...NOUNS])
  if (guess === null && pageOf(name) !== null)
    throw usage(`there is no command "${name}"`, {
      why: 'it is a topic of the manual',
      try: `tutti help ${name}`,
    })
  throw usage(`there is no command "${name}"`, {
    ...(guess === null ? {} : { why: `did you mean "${guess}"?` }),
    try: guess === null ? 'tutti help' : `tutti ${guess} --help`,
  })
}

/** Parses the arguments of a command. Throws E_USAGE, or HelpRequested for `--help`. */
export const readCall = (verb: Verb, command: Command, words: readonly string[]): Call => {
  const cut = words.indexOf('--')
  const own = cut === -1 ? words : words.slice(0, cut)
  const rest = cut === -1 ? null : words.slice(cut + 1)
  // In `exec web.2 ls --help`, the flag belongs to the container command.
  const { passesFlags = false } = command
  const isPassing = typeof passesFlags === 'boolean' ? passesFlags : passesFlags(words)
  if (isPassing ? isHelp(own[0]) : own.some(isHelp)) throw new HelpRequested()
  const parser = buildParser(verb, command).passThroughOptions(isPassing)
  try {
    parser.parse(rest !== null && command.takesCommand !== true ? [...own, '--', ...rest] : [...own], {
      from: 'user',
    })
  } catch (thrown) {
    if (!(thrown instanceof CommanderError)) throw thrown
    throw thrown.code === 'commander.helpDisplayed' ? new HelpRequested() : toUsageError(thrown, verb, parser)
  }
  return {
    args: parser.args,
    rest: command.takesCommand === true ? rest : null,
    flags: new Flags(parser.opts()),
  }
}

/** Thrown when the arguments contain `--help`. */
export class HelpRequested extends Error {}

const buildParser = (verb: Verb, command: Command): Parser => {
  const parser = new Parser(`tutti ${verb.name}`)
    .description(verb.summary)
    .exitOverride()
    .helpOption('-h, --help', 'show this help')
    .showSuggestionAfterError(false)
    .configureOutput({ writeErr: () => {}, writeOut: () => {} })
  for (const argument of command.arguments ?? [])
    parser.argument(placeholderOf(argument), argument.description)
  for (const option of command.options ?? []) parser.addOption(buildOption(option))
  parser.optionsGroup('Global options:')
  for (const option of GLOBAL_OPTIONS) parser.addOption(buildOption(option))
  return parser
}

const buildOption = (spec: OptionSpec): Option => {
  const option = new Option(spec.flags, spec.description)
  if (spec.choices !== undefined) option.choices(spec.choices)
  if (spec.isRepeatable === true) {
    option.argParser((value: string, previous: readonly string[] | undefined) => [...(previous ?? []), value])
  }
  return option
}

const toUsageError = (error: CommanderError, verb: Verb, parser: Parser): Failure => {
  const message = error.message.replace(/^error: /, '').replace(/\.$/, '')
  const flag = /unknown option '(-[^'=]*)/.exec(message)?.[1]
  const known = parser.options.flatMap(option => option.long ?? [])
  const advice = flag === undefined ? null : adviceForFlag(flag, verb.name, known)
  const guess = flag === undefined ? null : nearest(flag, known)
  return usage(`tutti ${verb.name}: ${message}`, {
    ...(guess === null ? {} : { why: `did you mean ${guess}?` }),
    try: `tutti ${verb.name} --help`,
    ...advice,
  })
}

const HELP_WIDTH_MAX = 100

/** The help of one command. */
export const helpText = (verb: Verb, command: Command, width = HELP_WIDTH_MAX): string => {
  const text = buildParser(verb, command)
    .configureHelp({ helpWidth: Math.min(width, HELP_WIDTH_MAX) })
    .usage(usageLine(command))
    .helpInformation()
  if (command.examples.length === 0) return text
  return `${text}\nExamples:\n${command.examples.map(example => `  ${example}\n`).join('')}`
}

export const placeholderOf = ({ name, count }: ArgumentSpec): string => {
  const text = count === 'many' || count === 'any' ? `${name}...` : name
  return count === 'one' || count === 'many' ? `<${text}>` : `[${text}]`
}

export const usageLine = (command: Command): string => {
  const words = (command.arguments ?? []).map(placeholderOf)
  return ['[flags]', ...words, ...(command.takesCommand === true ? ['[-- CMD...]'] : [])].join(' ')
}
