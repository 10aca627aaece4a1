/**
 * Secret environment variables, which `docker inspect` must not show. Tutti's helper binary becomes the container's
 * entrypoint. It reads the variables from an in-memory file, and then execs the real command.
 */
import type { ContainerCreateOptions } from 'dockerode'
import { Failure } from '../../../diagnostics/errors.ts'
import { createVolume, inspectContainer, inspectImage } from '../../engine/calls.ts'
import { type Engine, isStatus } from '../../engine/client.ts'
import type { ContainerKey, ContainerRun } from '../../runtime.ts'
import type { Mounts } from './mounts.ts'
import { PROGRAM_FOLDER, PROGRAM_NAME, PROGRAM_TAG } from './program-image.ts'
import type { VolumeContainers } from './volume-containers.ts'

/** The volume with the helper binary. All containers on the engine share it. */
const PROGRAM_VOLUME = `tutti-program-${PROGRAM_TAG}`
const FOLDER = '/.tutti'
const FILE = 'variables'
/** The arguments that precede the container's own command. */
const PREFIX = [`${FOLDER}/program/${PROGRAM_NAME}`, `${FOLDER}/secret/${FILE}`]

/** Strips the helper, and returns the command of the image or spec. */
export const withoutPrefix = (args: readonly string[]): readonly string[] =>
  args[0] === PREFIX[0] ? args.slice(PREFIX.length) : args

/** The cache size. A node runs fewer containers than this. */
const KNOWN_MAX = 10_000

/** A command that is executed in a running container. */
export type FurtherCommand = {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

export type SecretVariables = {
  /** Returns create options that deliver the secret variables through the helper. */
  hide(run: ContainerRun, base: ContainerCreateOptions): Promise<ContainerCreateOptions>
  /**
   * Does the same for a command in a running container. The command's own variables take precedence over the secrets.
   */
  share<Command extends FurtherCommand>(key: ContainerKey, id: string, base: Command): Promise<Command>
}

export const createSecretVariables = (
  engine: Engine,
  mounts: Mounts,
  containers: VolumeContainers,
): SecretVariables => {
  /** Checks each time, because a `docker volume prune` may have removed the volume. */
  const provideProgram = async (): Promise<void> => {
    try {
      await engine.call('find a volume', abortSignal =>
        engine.docker.getVolume(PROGRAM_VOLUME).inspect({ abortSignal } as object),
      )
    } catch (thrown) {
      if (!isStatus(thrown, 404)) throw thrown
      await createVolume(engine, { Name: PROGRAM_VOLUME })
      await (await containers.open(PROGRAM_VOLUME, PROGRAM_FOLDER)).close()
    }
  }

  const commandOf = async (base: ContainerCreateOptions): Promise<readonly string[]> => {
    const { Config } = await inspectImage(engine, base.Image ?? '')
    const own = base.Entrypoint === undefined ? null : listOf(base.Entrypoint)
    const imageCmd = own === null ? listOf(Config.Cmd) : []
    const command = base.Cmd === undefined ? imageCmd : base.Cmd
    return [...(own ?? listOf(Config.Entrypoint)), ...command].filter((arg, at) => at > 0 || arg !== '')
  }

  const known = new Map<string, boolean>()

  const hasSecrets = async (id: string): Promise<boolean> => {
    const before = known.get(id)
    if (before !== undefined) return before
    const { Config } = await inspectContainer(engine, id)
    const hasPrefix = listOf(Config.Entrypoint)[0] === PREFIX[0]
    if (known.size >= KNOWN_MAX) known.clear()
    known.set(id, hasPrefix)
    return hasPrefix
  }

  return {
    async share(key, id, base) {
      if (!(await hasSecrets(id))) return base
      const { command, env } = base
      const secrets = Object.keys(env).length === 0 ? {} : parseVariables(await mounts.read(key, FILE))
      // The helper would overwrite the command's own variables, so on a conflict the secrets are passed directly.
      const isReplaced = Object.keys(env).some(name => Object.hasOwn(secrets, name))
      return isReplaced
        ? { ...base, env: { ...secrets, ...env } }
        : { ...base, command: [...PREFIX, ...command] }
    },
    async hide(run, base) {
      const { secretEnv = {} } = run
      if (Object.keys(secretEnv).length === 0) return base
      const command = await commandOf(base)
      if (command.length === 0)
        throw new Failure('E_COMMAND_INVALID', 'Neither the image nor the container names a command.')
      const text = Object.entries(secretEnv)
        .map(([name, value]) => `${name}=${value}\0`)
        .join('')
      const file = await mounts.file(run, `${FOLDER}/secret`, { name: FILE, bytes: Buffer.from(text) })
      await provideProgram()
      const program = { Type: 'volume', Source: PROGRAM_VOLUME, Target: `${FOLDER}/program`, ReadOnly: true }
      const { Mounts = [] } = base.HostConfig as { Mounts?: readonly object[] }
      return {
        ...base,
        Env: base.Env?.filter(entry => !Object.hasOwn(secretEnv, entry.split('=', 1)[0] ?? '')),
        Entrypoint: PREFIX,
        Cmd: [...command],
        HostConfig: { ...base.HostConfig, Mounts: [...Mounts, program, file] },
      } as ContainerCreateOptions
    },
  }
}

/** Parses NUL-terminated `NAME=VALUE` entries. */
const parseVariables = (text: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    text
      .split('\0')
      .filter(Boolean)
      .map(pair => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]),
  )

const listOf = (args: string | readonly string[] | null | undefined): readonly string[] =>
  typeof args === 'string' ? [args] : (args ?? [])
