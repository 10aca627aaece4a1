/**
 * The interface for passing client requests directly to a node's engine, for example to build an image or to diff a
 * container's files.
 */

export type EngineRequest = {
  readonly method: string
  /** The path with its query but without the API version, such as `/images/json?all=1`. */
  readonly path: string
  /** The client's Docker API version, such as `1.41`. Defaults to the newest that the engine supports. */
  readonly version?: string
  readonly headers?: Readonly<Record<string, string>>
  /** Streamed with backpressure from the engine. */
  readonly body?: Uint8Array | AsyncIterable<Uint8Array>
  /** Aborts both the request and the response. */
  readonly signal: AbortSignal
}

export type EngineResponse = {
  readonly status: number
  /** The names are lower-case. Hop-by-hop headers are removed. */
  readonly headers: Readonly<Record<string, string>>
  /** Can be read once. A slow reader applies backpressure to the engine. */
  readonly body: AsyncIterable<Uint8Array>
}

/**
 * Serves BuildKit's requests for files, secrets and credentials during a build. The engine finds the session by `id`.
 */
export type BuildSession = {
  readonly id: string
  /**
   * Provides the files of a build with the parameter `remote=client-session`. Must be called before the build starts.
   */
  serve(files: BuildFiles): void
  close(): void
}

export type BuildFile = {
  /** Relative and normalized: `src/main.ts`. */
  readonly path: string
  readonly type: 'file' | 'directory' | 'symlink'
  readonly mode: number
  readonly modifiedMs: number
  /** The target of a symlink. Empty for other types. */
  readonly target: string
  /** Where `BuildFiles.read` finds the content. */
  readonly offset: number
  readonly size: number
}

export type BuildFiles = {
  readonly dockerfile: Buffer
  /** What `COPY` sees, in any order, with all parent directories. */
  readonly context: readonly BuildFile[]
  read(offset: number, bytes: number): Promise<Uint8Array>
}

export type EngineProxy = {
  /** Returns error statuses as responses too. Throws E_RUNTIME_UNAVAILABLE if the engine does not respond. */
  ask(request: EngineRequest): Promise<EngineResponse>
  /**
   * `secrets` is keyed by the secret IDs in the Dockerfile. Returns null if the engine has no BuildKit. Throws
   * E_RUNTIME_UNAVAILABLE.
   */
  openBuildSession(secrets: ReadonlyMap<string, Buffer>, signal: AbortSignal): Promise<BuildSession | null>
}
