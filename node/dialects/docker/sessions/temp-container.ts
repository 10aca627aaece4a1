/**
 * A temporary engine container that gives access to the files of a container that no node has yet. It uses the same
 * image and is never started.
 */

import { readText } from '../../../api/operations/images/engines.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { EngineProxy } from '../../../runtime/engine-proxy.ts'

export type TempContainer = { readonly id: string; remove(): Promise<void> }

type Options = {
  /** The image's ID. */
  readonly image: string
  readonly config?: { readonly [name: string]: unknown } | null | undefined
  /** Mounts in the format of Docker's `HostConfig.Mounts`. */
  readonly mounts?: readonly object[]
}

export const createTemporary = async (
  engine: EngineProxy,
  { image, config, mounts = [] }: Options,
  signal: AbortSignal,
): Promise<TempContainer> => {
  const { Cmd, Entrypoint } = (config ?? {}) as Readonly<Record<string, readonly string[] | null>>
  const hasCommand = (Cmd ?? []).length + (Entrypoint ?? []).length > 0
  const body = {
    Image: image,
    NetworkDisabled: true,
    ...(hasCommand ? {} : { Cmd: ['true'] }),
    HostConfig: { Mounts: mounts },
  }
  const { Id: id } = await createInEngine<{ readonly Id: string }>(engine, '/containers/create', body, signal)
  return {
    id,
    async remove() {
      // Uses its own abort signal, so that the cleanup also runs after the client disconnects.
      const path = `/containers/${id}?force=1&v=1`
      const reply = await engine.ask({ method: 'DELETE', path, signal: new AbortController().signal })
      await readText(reply.body)
    },
  }
}

/** Posts `document` as JSON, and returns the parsed response. Throws unless the engine responds with 201. */
export const createInEngine = async <Created>(
  engine: EngineProxy,
  path: string,
  document: object,
  signal: AbortSignal,
): Promise<Created> => {
  const headers = { 'content-type': 'application/json' }
  const body = Buffer.from(JSON.stringify(document))
  const reply = await engine.ask({ method: 'POST', path, headers, body, signal })
  const text = await readText(reply.body)
  if (reply.status !== 201) throw engineFailure(text)
  return JSON.parse(text) as Created
}

/** Converts an engine's error response to a Failure. `text` is the body, which is empty for a HEAD request. */
export const engineFailure = (text: string, { id = '', name = '' } = {}): Failure => {
  const { message } = (text === '' ? { message: 'Could not find the file' } : JSON.parse(text)) as {
    readonly message: string
  }
  const isMissing = message.startsWith('Could not find')
  return new Failure(
    isMissing ? 'E_NOT_FOUND' : 'E_INVALID',
    id === '' ? message : message.replaceAll(id, name),
  )
}
