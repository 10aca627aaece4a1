/** `CommandInfo`: what a task runs, with which variables and files. Pure. */
import type { ContainerSpec, Download, EnvSource } from '../../../../scheduler/index.ts'
import { DOWNLOADS_FOLDER, isSame } from '../../../../scheduler/index.ts'
import { CONTENT_KEY } from '../../../api/manifests/docker-flags.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { requireHttpUrl } from '../../../api/manifests/sandbox.ts'
import { isShellForm } from '../../../api/manifests/shell-form.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const SHELL = ['/bin/sh', '-c'] as const
/** Only the node knows the folder in which a command begins. */
const IN_SANDBOX = [...SHELL, 'MESOS_SANDBOX=$PWD MESOS_DIRECTORY=$PWD exec "$0" "$@"'] as const

type Words = Pick<ContainerSpec, 'command' | 'entrypoint'>

/** Of a command of the host, and of a check. The first argument is the program's own name, as for `execvp`. */
export const readWords = (command: DocumentReader, path: string): readonly string[] => {
  const value = command.textOrNull('value')
  if (value === null) throw invalid(`${path}.value is missing: it is the command`)
  if (command.value('shell') !== false) return [...SHELL, value]
  return [value, ...command.texts('arguments').slice(1)]
}

export const writeWords = (words: readonly string[]): JsonMap => {
  const [program = '', flag, line] = words
  if (program === SHELL[0] && flag === SHELL[1] && words.length === 3) return { value: line! }
  return { shell: false, value: program, ...(words.length > 1 ? { arguments: words } : {}) }
}

/** `entrypoint`: of the parameters for Docker. */
export const readCommand = (
  command: DocumentReader,
  container: { readonly hasImage: boolean; readonly isDocker: boolean },
  entrypoint: readonly string[],
): Words => {
  if (!container.hasImage) return { entrypoint: IN_SANDBOX, command: readWords(command, 'command') }
  const value = command.textOrNull('value')
  const words = command.texts('arguments')
  const own = entrypoint.length === 0 ? {} : { entrypoint }
  if (command.value('shell') !== false)
    return value === null ? { command: [], ...own } : { entrypoint: SHELL, command: [value] }
  if (value === null) return { command: words, ...own }
  // Mesos gives Docker the value as the first argument, and replaces the program of the image otherwise.
  return container.isDocker
    ? { command: [value, ...words], ...own }
    : { entrypoint: [value], command: words.slice(1) }
}

export const writeCommand = (container: ContainerSpec): JsonMap => {
  const { image, command, entrypoint = [] } = container
  if (image === null)
    return writeWords(isSame(entrypoint, IN_SANDBOX) ? command : [...entrypoint, ...command])
  if (isShellForm(container)) return { value: command[0]! }
  return command.length === 0 ? {} : { shell: false, arguments: command }
}

type Surroundings = {
  readonly framework: string
  readonly role: string
  readonly agent: string
  readonly id: string
  readonly hasImage: boolean
}

/** Those that Mesos sets. */
export const taskVariables = (task: Surroundings): Readonly<Record<string, string>> => ({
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

/** Only documents of earlier versions have one: `secrets.ts` replaces it before the launch. */
const textOfSecret = (variable: DocumentReader): string =>
  Buffer.from(variable.map('secret').map('value').text('data', ''), 'base64').toString()

const isReference = (variable: DocumentReader): boolean => variable.map('secret').has('reference')

export const readVariables = (command: DocumentReader): Readonly<Record<string, string>> =>
  Object.fromEntries(
    variablesOf(command)
      .filter(variable => !isReference(variable))
      .map(variable => [
        variable.text('name'),
        variable.has('secret') ? textOfSecret(variable) : variable.text('value', ''),
      ]),
  )

/** Secrets of the cluster, by their names. */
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

/** `usual`: what a task has without being asked for. */
export const writeVariables = (
  { env, envFrom = [] }: ContainerSpec,
  usual: Readonly<Record<string, string>>,
): readonly JsonMap[] => [
  ...Object.entries(env)
    .filter(([name, value]) => usual[name] !== value)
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
