/**
 * The image of the pause program, which holds a pod's namespaces. It is imported directly into the engine, without a
 * registry.
 */
import { Readable } from 'node:stream'
import { pack } from 'tar-stream'
import { inspectImage } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import { PROGRAMS } from './program.ts'

const IMPORT_DEADLINE_MS = 60_000
/** Increase this with each change to the program, so that nodes of different versions can share an engine. */
export const PROGRAM_TAG = '2'
const REFERENCE = `tutti/pod:${PROGRAM_TAG}`
export const PROGRAM_FOLDER = '/tutti'
/** The name of the executable in PROGRAM_FOLDER. */
export const PROGRAM_NAME = 'pod'
const PROGRAM_PATH = `${PROGRAM_FOLDER}/${PROGRAM_NAME}`
/** An empty, world-writable directory. A new volume that is mounted here inherits its permissions. */
export const SHARED_FOLDER = '/shared'

/** Keyed by the architecture names that engines report. */
const PROGRAM_BY_ARCHITECTURE: Readonly<Record<string, string>> = {
  x86_64: PROGRAMS.x64,
  amd64: PROGRAMS.x64,
  aarch64: PROGRAMS.arm64,
  arm64: PROGRAMS.arm64,
}

export const hasProgramFor = (architecture: string): boolean => architecture in PROGRAM_BY_ARCHITECTURE

export type ProgramImage = {
  /** Returns the image ID, and imports the image if it is missing. */
  ensure(architecture: string): Promise<string>
  /** Clears the cached ID after the image was removed, so that `ensure` checks again. */
  forget(): void
}

export const createProgramImage = (engine: Engine): ProgramImage => {
  let known: Promise<string> | null = null

  const find = (): Promise<string | null> =>
    inspectImage(engine, REFERENCE, 'find an image').then(({ Id }) => Id, onStatus([404], null))

  const importImage = async (architecture: string): Promise<string> => {
    const archive = pack()
    // Without an explicit entry, a rootless engine creates a directory that the program's user cannot enter.
    archive.entry({ name: PROGRAM_FOLDER.slice(1), type: 'directory', mode: 0o755 })
    archive.entry(
      { name: PROGRAM_PATH.slice(1), mode: 0o755 },
      Buffer.from(PROGRAM_BY_ARCHITECTURE[architecture] ?? '', 'base64'),
    )
    archive.entry({ name: SHARED_FOLDER.slice(1), type: 'directory', mode: 0o1777 })
    archive.finalize()
    const bytes = Buffer.concat((await Array.fromAsync(archive)) as Uint8Array[])
    const response = await engine.stream(
      { what: 'import an image', withinMs: IMPORT_DEADLINE_MS },
      abortSignal => {
        const changes = `ENTRYPOINT ["${PROGRAM_PATH}"]`
        // Podman accepts the tag only as part of `repo`.
        const options = { repo: REFERENCE, changes, abortSignal }
        return engine.docker.importImage(Readable.from([bytes]) as never, options as object)
      },
    )
    for await (const _ of response);
    const id = await find()
    if (id === null) throw new Error('the engine did not import the sandbox image')
    return id
  }

  return {
    ensure(architecture) {
      known ??= find().then(id => id ?? importImage(architecture))
      known.catch(() => {
        known = null
      })
      return known
    },
    forget() {
      known = null
    },
  }
}
