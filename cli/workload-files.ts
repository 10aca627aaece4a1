/** Reads the files that a command names: workload files and those of Docker Compose. Everything is checked before anything is written. */
import { createReadStream, existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure, messageOf } from '../node/diagnostics/errors.ts'
import { type Call, type CommandContext, type OptionSpec, option, usage } from './command.ts'
import type { ComposeApply } from './compose/apply-compose.ts'
import { escapeLine } from './output/escape.ts'
import type { FileWorkload } from './workload-yaml.ts'
import { textOf } from './yaml/encoding.ts'

/** Flags that only compose files need. */
export const COMPOSE_OPTIONS: readonly OptionSpec[] = [
  option('-p, --project-name <name>', 'compose: the namespace; default: the name of the folder'),
  option('--profile <name>', 'compose: also services of this profile', { isRepeatable: true }),
  option('--env-file <path>', 'compose: variables for the file, in place of .env', {
    isRepeatable: true,
    completes: 'file',
  }),
  option('--push', 'compose: send the built images that have a name to their registry'),
  option('--remove-orphans', 'compose: remove services that are no longer in the file'),
]

export const FILE_OPTION: OptionSpec = option(
  '-f, --file <path>',
  'the file, a folder of them, or - for standard input; default: compose.yaml',
  { completes: 'file', isRepeatable: true },
)

type Files = {
  readonly workloads: readonly FileWorkload[]
  /** Null: none of the files is one of Compose. */
  readonly compose: ComposeApply | null
}

const readInput = async (path: string, bytesMax: number, session: CommandContext): Promise<string> => {
  if (path === '-') return session.terminal.readAll(bytesMax)
  try {
    // A pipe has no size to ask for first.
    const bytes = Buffer.concat(await Array.fromAsync(createReadStream(path, { end: bytesMax })))
    if (bytes.length > bytesMax) throw new Failure('E_TOO_LARGE', `${path} is larger than ${bytesMax} bytes`)
    return textOf(bytes, path)
  } catch (thrown) {
    if (thrown instanceof Failure) throw thrown
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT'
    throw usage(`${path} cannot be read`, { why: isMissing ? 'there is no such file' : messageOf(thrown) })
  }
}

/** Of systemd, in the form that fleet has. */
const UNIT = /\.(?:service|timer|socket)$/
const WORKLOAD_FILE = /\.(?:ya?ml|json)$/

/** `web@1.service` is made of `web@.service`, unless it has a file of its own. */
const withTemplate = (path: string): string => {
  const template = path.replace(/@[^@/]+(\.(?:service|timer|socket))$/, '@$1')
  return template !== path && !existsSync(path) && existsSync(template) ? template : path
}

/** A folder stands for the files in it. */
const filesIn = async (paths: readonly string[]): Promise<readonly string[]> => {
  const lists = await Promise.all(
    paths.map(async path => {
      const names = path === '-' ? null : await readdir(path).catch(() => null)
      if (names === null) return [path]
      const known = names.filter(name => UNIT.test(name) || WORKLOAD_FILE.test(name)).sort()
      // An override file changes the Compose file, so it comes after it.
      known.sort((a, b) => Number(a.includes('.override.')) - Number(b.includes('.override.')))
      if (known.length > 0) return known.map(name => join(path, name))
      throw usage(`${path} has no file of a workload`, { why: 'their names end in .yaml, .json or .service' })
    }),
  )
  return lists.flat()
}

/** The last one would win without a word. */
const refuseTwins = (workloads: readonly FileWorkload[]): void => {
  const places = new Map<string, string>()
  for (const { name, at } of workloads) {
    const other = places.get(name) ?? at
    if (other !== at)
      throw new Failure('E_INVALID', {
        message: `${name} is described twice, at ${other} and ${at}; nothing was changed`,
        try: 'give one of them another name, or remove it',
      })
    places.set(name, at)
  }
}

/** Loaded only for such a file. */
const composeOf = async (files: ReadonlyMap<string, string>, call: Call, session: CommandContext) =>
  (await import('./compose/apply-compose.ts')).prepareCompose(files, call, session)

const readFoundProject = async (call: Call, session: CommandContext, verb: string): Promise<Files> => {
  const { findProject } = await import('./compose/find-project.ts')
  const { settings, terminal } = session
  const { files, environment, notes } = findProject({
    projectName: null,
    envFiles: call.flags.list('envFile'),
    environment: settings.environment,
  })
  if (files.size === 0)
    throw usage(`${verb} needs a file`, {
      why: 'there is no compose.yaml or docker-compose.yml in this folder or above it',
      try: `tutti ${verb} -f web.yaml`,
    })
  for (const note of notes) terminal.note(`${escapeLine(note)}\n`)
  const compose = await composeOf(files, call, { ...session, settings: { ...settings, environment } })
  return { workloads: compose.workloads, compose }
}

/** Throws E_USAGE without a file, E_INVALID with all that is wrong in them. */
export const readFiles = async (call: Call, session: CommandContext, verb: string): Promise<Files> => {
  const files = call.flags.list('file')
  if (files.length === 0) return readFoundProject(call, session, verb)
  const { isCompose, readWorkloads, WORKLOAD_BYTES_MAX } = await import('./workload-yaml.ts')
  const workloads: FileWorkload[] = []
  const composeFiles = new Map<string, string>()
  const units = new Map<string, string>()
  const paths = await filesIn(files)
  for (const file of paths) {
    const text = await readInput(withTemplate(file), WORKLOAD_BYTES_MAX, session)
    if (UNIT.test(file)) units.set(file, text)
    else if (isCompose(text)) composeFiles.set(file, text)
    else workloads.push(...readWorkloads(text, file === '-' ? 'stdin' : file))
  }
  const warn = (text: string): void => session.terminal.note(`${escapeLine(text)}\n`)
  if (composeFiles.size > 0)
    (await import('./compose/find-project.ts')).describeOmittedOverrides(paths).forEach(warn)
  const compose = composeFiles.size === 0 ? null : await composeOf(composeFiles, call, session)
  workloads.push(...(compose?.workloads ?? []))
  if (units.size > 0) workloads.push(...(await import('./units/read-units.ts')).readUnits(units, warn))
  refuseTwins(workloads)
  return { workloads, compose }
}
