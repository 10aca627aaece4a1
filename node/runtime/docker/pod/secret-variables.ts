/**
 * Variables that no description of a container shows. The node's own program is the container's first command: it reads them from a
 * file in memory, and becomes the command that was asked for.
 */
import type { ContainerCreateOptions } from 'dockerode'
import { Failure } from '../../../diagnostics/errors.ts'
import { createVolume, inspectContainer, inspectImage } from '../../engine/calls.ts'
import { type Engine, isStatus } from '../../engine/client.ts'
import type { ContainerKey, ContainerRun } from '../../runtime.ts'
import type { Mounts } from './mounts.ts'
import { PROGRAM_FOLDER, PROGRAM_NAME, PROGRAM_TAG } from './program-image.ts'
import type { VolumeContainers } from './volume-containers.ts'

/** Shared by all containers of the engine that need the program. */
const PROGRAM_VOLUME = `tutti-program-${PROGRAM_TAG}`
const FOLDER = '/.tutti'
const FILE = 'variables'
/** What stands before the container's own command. */
const PREFIX = [`${FOLDER}/program/${PROGRAM_NAME}`, `${FOLDER}/secret/${FILE}`]

/** The command as its image or spec has it. */
export const withoutPrefix = (words: readonly string[]): readonly string[] =>
  words[0] === PREFIX[0] ? words.slice(PREFIX.length) : words

/** Remembered containers; a node runs fewer. */
const KNOWN_MAX = 10_000

/** A command beside the container's own. */
export type FurtherCommand = {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

export type SecretVariables = {
  /** What is to be asked of the engine instead of `wanted`. */
  hide(run: ContainerRun, wanted: ContainerCreateOptions): Promise<ContainerCreateOptions>
  /** The same for a command in the running container: it gets the variables too, below its own. */
  share<Command extends FurtherCommand>(key: ContainerKey, id: string, wanted: Command): Promise<Command>
}

export const createSecretVariables = (
  engine: Engine,
  mounts: Mounts,
  containers: VolumeContainers,
): SecretVariables => {
  /** The engine may have lost it to somebody's cleaning up. */
  const provideProgram = async (): Promise<void> => {
    try {
      await engine.call('look for a volume', abortSignal =>
        engine.docker.getVolume(PROGRAM_VOLUME).inspect({ abortSignal } as object),
      )
    } catch (thrown) {
      if (!isStatus(thrown, 404)) throw thrown
      await createVolume(engine, { Name: PROGRAM_VOLUME })
      await (await containers.open(PROGRAM_VOLUME, PROGRAM_FOLDER)).close()
    }
  }

  const commandOf = async (wanted: ContainerCreateOptions): Promise<readonly string[]> => {
    const { Config } = await inspectImage(engine, wanted.Image ?? '')
    const own = wanted.Entrypoint === undefined ? null : listOf(wanted.Entrypoint)
    const usual = own === null ? listOf(Config.Cmd) : []
    const command = wanted.Cmd === undefined ? usual : wanted.Cmd
    return [...(own ?? listOf(Config.Entrypoint)), ...command].filter((word, at) => at > 0 || word !== '')
  }

  const known = new Map<string, boolean>()

  const hasSecrets = async (id: string): Promise<boolean> => {
    const before = known.get(id)
    if (before !== undefined) return before
    const { Config } = await inspectContainer(engine, id)
    const answer = listOf(Config.Entrypoint)[0] === PREFIX[0]
    if (known.size >= KNOWN_MAX) known.clear()
    known.set(id, answer)
    return answer
  }

  return {
    async share(key, id, wanted) {
      if (!(await hasSecrets(id))) return wanted
      const { command, env } = wanted
      const secrets = Object.keys(env).length === 0 ? {} : variablesIn(await mounts.read(key, FILE))
      // The program would put them in the place of the command's own.
      const isReplaced = Object.keys(env).some(name => Object.hasOwn(secrets, name))
      return isReplaced
        ? { ...wanted, env: { ...secrets, ...env } }
        : { ...wanted, command: [...PREFIX, ...command] }
    },
    async hide(run, wanted) {
      const { secretEnv = {} } = run
      if (Object.keys(secretEnv).length === 0) return wanted
      const command = await commandOf(wanted)
      if (command.length === 0)
        throw new Failure('E_COMMAND_INVALID', 'Neither the image nor the container names a command.')
      const text = Object.entries(secretEnv)
        .map(([name, value]) => `${name}=${value}\0`)
        .join('')
      const file = await mounts.file(run, `${FOLDER}/secret`, { name: FILE, bytes: Buffer.from(text) })
      await provideProgram()
      const program = { Type: 'volume', Source: PROGRAM_VOLUME, Target: `${FOLDER}/program`, ReadOnly: true }
      const { Mounts = [] } = wanted.HostConfig as { Mounts?: readonly object[] }
      return {
        ...wanted,
        Env: wanted.Env?.filter(entry => !Object.hasOwn(secretEnv, entry.split('=', 1)[0] ?? '')),
        Entrypoint: PREFIX,
        Cmd: [...command],
        HostConfig: { ...wanted.HostConfig, Mounts: [...Mounts, program, file] },
      } as ContainerCreateOptions
    },
  }
}

/** `NAME=VALUE`, each with a zero byte behind it. */
const variablesIn = (text: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    text
      .split('\0')
      .filter(Boolean)
      .map(pair => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]),
  )

const listOf = (words: string | readonly string[] | null | undefined): readonly string[] =>
  typeof words === 'string' ? [words] : (words ?? [])
