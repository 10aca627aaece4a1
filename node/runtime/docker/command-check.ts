/**
 * Checks that a container's command exists in its image. The engine normally reports a missing command at start. With
 * the engine's init as PID 1, however, a missing command looks like any other exit code.
 */
import type { Readable } from 'node:stream'
import type { ContainerInspectInfo } from 'dockerode'
import { Failure } from '../../diagnostics/errors.ts'
import { inspectContainer } from '../engine/calls.ts'
import { type Engine, isStatus } from '../engine/client.ts'
import { withoutPrefix } from './pod/secret-variables.ts'

const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
/** The size of the cache of successful checks. A node runs few distinct commands. */
const KNOWN_MAX = 1_000
const EXECUTE_BITS = 0o111
/** The type bits of Go's `os.FileMode`. */
const MODE_SYMLINK = 2 ** 27
const MODE_FOLDER = 2 ** 31

export type CommandCheck = { assertRunnable(containerId: string): Promise<void> }

/**
 * Checks once per image and command. `assertRunnable` takes a container that is created but not started, and throws
 * E_COMMAND_INVALID.
 */
export const createCommandCheck = (engine: Engine): CommandCheck => {
  const known = new Set<string>()
  /** Single-flight. Pods of one workload start together, and each file lookup is expensive for the engine. */
  const inFlight = new Map<string, Promise<unknown>>()

  const find = async (containerId: string, program: string, candidates: readonly string[]): Promise<void> => {
    const kinds: Kind[] = []
    for (const path of candidates) {
      const kind = await statFile(engine, containerId, path)
      kinds.push(kind)
      if (kind === 'executable') return
    }
    throw invalid(program, candidates, kinds)
  }

  return {
    async assertRunnable(containerId) {
      const seen = await inspectContainer(engine, containerId)
      const program = programOf(seen)
      // There is no command to check. The start will report that.
      if (program === undefined) return
      const variable = seen.Config.Env?.find(entry => entry.startsWith('PATH='))
      const searchPath = variable?.slice('PATH='.length) ?? DEFAULT_PATH
      const cacheKey = JSON.stringify([seen.Image, program, searchPath, seen.Config.WorkingDir])
      // A failed check is not shared, because the other container may have been removed during it.
      await inFlight.get(cacheKey)?.catch(() => {})
      if (known.has(cacheKey)) return
      const candidates = candidatesFor(program, searchPath, seen.Config.WorkingDir)
      const finding = find(containerId, program, candidates).then(() => {
        if (known.size >= KNOWN_MAX) known.clear()
        known.add(cacheKey)
      })
      inFlight.set(cacheKey, finding)
      await finding.finally(() => inFlight.get(cacheKey) === finding && inFlight.delete(cacheKey))
    },
  }
}

/** Does not use the `Path` field, because Podman sets it to its own init. */
const programOf = ({ Config }: ContainerInspectInfo): string | undefined =>
  withoutPrefix([...asList(Config.Entrypoint), ...asList(Config.Cmd)])[0]

const asList = (args: string | string[] | null | undefined): readonly string[] =>
  typeof args === 'string' ? [args].filter(arg => arg !== '') : (args ?? [])

type Kind = 'executable' | 'other' | 'absent'

const candidatesFor = (program: string, searchPath: string, workingFolder: string): string[] => {
  if (program.startsWith('/')) return [program]
  if (program.includes('/')) return [`${workingFolder || '/'}/${program}`]
  return searchPath.split(':').flatMap(folder => (folder === '' ? [] : [`${folder}/${program}`]))
}

const statFile = async (engine: Engine, containerId: string, path: string): Promise<Kind> => {
  try {
    const response = await engine.call('stat a file', async abortSignal => {
      const stream = await engine.docker
        .getContainer(containerId)
        .infoArchive({ path, abortSignal } as { path: string })
      return stream as Readable & { headers: Record<string, string | undefined> }
    })
    response.destroy()
    return kindOfMode(response.headers['x-docker-container-path-stat'])
  } catch (thrown) {
    // Status 400 means that a path component is not a directory.
    if (isStatus(thrown, 400, 404)) return 'absent'
    throw thrown
  }
}

/** Assumes an executable if the response is inconclusive. The start then finds out. */
const kindOfMode = (header: string | undefined): Kind => {
  if (header === undefined) return 'executable'
  const { mode } = JSON.parse(Buffer.from(header, 'base64').toString('utf8')) as { mode?: number }
  if (mode === undefined || Math.floor(mode / MODE_SYMLINK) % 2 === 1) return 'executable'
  if (mode >= MODE_FOLDER) return 'other'
  return (mode & EXECUTE_BITS) === 0 ? 'other' : 'executable'
}

const invalid = (program: string, candidates: readonly string[], kinds: readonly Kind[]): Failure => {
  const other = candidates[kinds.indexOf('other')]
  return new Failure('E_COMMAND_INVALID', {
    message: `The command ${program} is not in the image.`,
    why: other === undefined ? `searched: ${candidates.join(', ')}` : `${other} is not an executable file`,
    try: 'check the command, or the image’s ENTRYPOINT and CMD',
  })
}
