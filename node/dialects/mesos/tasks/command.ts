/** Translates `CommandInfo`: a task's command, environment variables and URIs to fetch. Pure. */
import type { ContainerSpec, Download, EnvSource } from '../../../../scheduler/index.ts'
import { DOWNLOADS_FOLDER, isSame } from '../../../../scheduler/index.ts'
import { CONTENT_KEY } from '../../../api/manifests/docker-flags.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { requireHttpUrl } from '../../../api/manifests/sandbox.ts'
import { isShellForm } from '../../../api/manifests/shell-form.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const SHELL = ['/bin/sh', '-c'] as const
/**
 * A shell wrapper that sets the sandbox variables at start, because only the node knows a host command's working
 * directory.
 */
const IN_SANDBOX = [...SHELL, 'MESOS_SANDBOX=$PWD MESOS_DIRECTORY=$PWD exec "$0" "$@"'] as const

type Invocation = Pick<ContainerSpec, 'command' | 'entrypoint'>

/**
 * Returns the argv of a host command or a check. As with `execvp`, `arguments[0]` is the program's own name, so it is
 * skipped.
 */
export const readArgv = (command: DocumentReader, path: string): readonly string[] => {
  const value = command.textOrNull('value')
  if (value === null) throw invalid(`${path}.value is missing: it is the command`)
  if (command.value('shell') !== false) return [...SHELL, value]
  return [value, ...command.texts('arguments').slice(1)]
}

export const writeArgv = (argv: readonly string[]): JsonMap => {
  const [program = '', flag, line] = argv
  if (program === SHELL[0] && flag === SHELL[1] && argv.length === 3) return { value: line! }
  return { shell: false, value: program, ...(argv.length > 1 ? { arguments: argv } : {}) }
}

/** Translates the command of a task. `entrypoint` comes from the task's Docker parameters. */
export const readCommand = (
  command: DocumentReader,
  container: { readonly hasImage: boolean; readonly isDocker: boolean },
  entrypoint: readonly string[],
): Invocation => {
  if (!container.hasImage) return { entrypoint: IN_SANDBOX, command: readArgv(command, 'command') }
  const value = command.textOrNull('value')
  const argv = command.texts('arguments')
  const own = entrypoint.length === 0 ? {} : { entrypoint }
  if (command.value('shell') !== false)
    return value === null ? { command: [], ...own } : { entrypoint: SHELL, command: [value] }
  if (value === null) return { command: argv, ...own }
  // The Docker containerizer passes `value` as the first argument. The Mesos containerizer uses it to replace the
  // image's entrypoint.
  return container.isDocker
    ? { command: [value, ...argv], ...own }
    : { entrypoint: [value], command: argv.slice(1) }
}

export const writeCommand = (container: ContainerSpec): JsonMap => {
  const { image, command, entrypoint = [] } = container
  if (image === null) return writeArgv(isSame(entrypoint, IN_SANDBOX) ? command : [...entrypoint, ...command])
  if (isShellForm(container)) return { value: command[0]! }
  return command.length === 0 ? {} : { shell: false, arguments: command }
}

type TaskContext = {
  readonly framework: string
  readonly role: string
  readonly agent: string
  readonly id: string
  readonly hasImage: boolean
}

/** Returns the environment variables that Mesos sets for every task. */
export const taskVariables = (task: TaskContext): Readonly<Record<string, string>> => ({
  MESOS_TASK_ID: task.id,
  MESOS_EXECUTOR_ID: task.id,
  MESOS_FRAMEWORK_ID: task.framework,
  MESOS_AGENT_ID: task.agent,
  MESOS_SLAVE_ID: task.agent,
  ...(task.role === '' ? {} : { MESOS_ALLOCATION_ROLE: task.role }),
  ...(task.hasImage ? { MESOS_SANDBOX: DOWNLOADS_FOLDER } : {}),
})

const variablesOf = (command: DocumentReader): readonly DocumentReader[] =>
  command.map('environment').maps('variables')

/**
 * Decodes an inline secret. Only documents from earlier versions have one, because `secrets.ts` now replaces it with a
 * reference before the launch.
 */
const decodeSecret = (variable: DocumentReader): string =>
  Buffer.from(variable.map('secret').map('value').text('data', ''), 'base64').toString()

const isReference = (variable: DocumentReader): boolean => variable.map('secret').has('reference')

export const readVariables = (command: DocumentReader): Readonly<Record<string, string>> =>
  Object.fromEntries(
    variablesOf(command)
      .filter(variable => !isReference(variable))
      .map(variable => [
        variable.text('name'),
        variable.has('secret') ? decodeSecret(variable) : variable.text('value', ''),
      ]),
  )

/** Returns the environment variables that reference Tutti secrets by name. */
export const readSecretVariables = (command: DocumentReader): readonly EnvSource[] =>
  variablesOf(command)
    .filter(isReference)
    .map(variable => {
      const reference = variable.map('secret').map('reference')
      return {
        name: variable.text('name'),
        config: reference.text('name'),
        kind: 'secret',
        key: reference.text('key', '') || CONTENT_KEY,
      }
    })

export const referenceTo = (name: string, key = CONTENT_KEY): JsonMap =>
  key === CONTENT_KEY ? { name } : { name, key }

/** Renders the container's environment variables, except for those that equal `defaults`, which every task gets. */
export const writeVariables = (
  { env, envFrom = [] }: ContainerSpec,
  defaults: Readonly<Record<string, string>>,
): readonly JsonMap[] => [
  ...Object.entries(env)
    .filter(([name, value]) => defaults[name] !== value)
    .map(([name, value]) => (value === '' ? { name } : { name, value })),
  ...envFrom.flatMap(source =>
    'config' in source && source.name !== undefined
      ? [
          {
            name: source.name,
            secret: { reference: referenceTo(source.config, source.key ?? source.name) },
          },
        ]
      : [],
  ),
]

export const readUris = (command: DocumentReader): readonly Download[] =>
  command.maps('uris').map(uri => {
    const name = uri.text('output_file', '')
    return {
      url: requireHttpUrl(uri.text('value'), 'command.uris'),
      ...(name === '' ? {} : { name }),
      ...(uri.flag('executable') ? { isExecutable: true as const } : {}),
      ...(uri.value('extract') === false ? { isKept: true as const } : {}),
    }
  })

export const writeUris = (downloads: readonly Download[] = []): readonly JsonMap[] =>
  downloads.map(
    ({ url, name, isExecutable, isKept }) =>
      omitEmpty({
        value: url,
        output_file: name ?? null,
        executable: isExecutable ?? null,
        extract: isKept ? false : null,
      }) as JsonMap,
  )
