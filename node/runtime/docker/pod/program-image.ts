/** The image of the program that holds a pod's namespaces. It is made on the engine itself: no registry is asked. */
import { Readable } from 'node:stream'
import { pack } from 'tar-stream'
import { inspectImage } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import { PROGRAMS } from './program.ts'

const IMPORT_DEADLINE_MS = 60_000
/** Grows with each change of the program, so that nodes of two versions may share an engine. */
export const PROGRAM_TAG = '2'
const REFERENCE = `tutti/pod:${PROGRAM_TAG}`
export const PROGRAM_FOLDER = '/tutti'
/** In the program's folder. */
export const PROGRAM_NAME = 'pod'
const PROGRAM_PATH = `${PROGRAM_FOLDER}/${PROGRAM_NAME}`
/** An empty folder that everybody may write to, as a model for volumes. */
export const SHARED_FOLDER = '/shared'

/** As engines name processors. */
const PROGRAM_BY_ARCHITECTURE: Readonly<Record<string, string>> = {
  x86_64: PROGRAMS.x64,
  amd64: PROGRAMS.x64,
  aarch64: PROGRAMS.arm64,
  arm64: PROGRAMS.arm64,
}

export const hasProgramFor = (architecture: string): boolean => architecture in PROGRAM_BY_ARCHITECTURE

export type ProgramImage = {
  /** Its id. Makes it when it is missing. */
  ensure(architecture: string): Promise<string>
  /** Somebody removed it: the next call looks again. */
  forget(): void
}

export const createProgramImage = (engine: Engine): ProgramImage => {
  let known: Promise<string> | null = null

  const find = (): Promise<string | null> =>
    inspectImage(engine, REFERENCE, 'look for an image').then(({ Id }) => Id, onStatus([404], null))

  const make = async (architecture: string): Promise<string> => {
    const archive = pack()
    // Without an entry of its own, an engine without root makes a folder that the program's user can't enter.
    archive.entry({ name: PROGRAM_FOLDER.slice(1), type: 'directory', mode: 0o755 })
    archive.entry(
      { name: PROGRAM_PATH.slice(1), mode: 0o755 },
      Buffer.from(PROGRAM_BY_ARCHITECTURE[architecture] ?? '', 'base64'),
    )
    archive.entry({ name: SHARED_FOLDER.slice(1), type: 'directory', mode: 0o1777 })
    archive.finalize()
    const bytes = Buffer.concat((await Array.fromAsync(archive)) as Uint8Array[])
    const answer = await engine.stream(
      { what: 'make an image', withinMs: IMPORT_DEADLINE_MS },
      abortSignal => {
        const changes = `ENTRYPOINT ["${PROGRAM_PATH}"]`
        // Podman takes the tag only here.
        const options = { repo: REFERENCE, changes, abortSignal }
        return engine.docker.importImage(Readable.from([bytes]) as never, options as object)
      },
    )
    for await (const _ of answer);
    const id = await find()
    if (id === null) throw new Error('the engine made no image of the program for pods')
    return id
  }

  return {
    ensure(architecture) {
      known ??= find().then(id => id ?? make(architecture))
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
