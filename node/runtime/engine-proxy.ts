/** The way to the engine of a node, for what clients ask of an engine itself: to build an image, or to compare files. */

export type EngineRequest = {
  readonly method: string
  /** Without a version, and with its query: `/images/json?all=1`. */
  readonly path: string
  /** The version of Docker's API that the client speaks: `1.41`. Absent: the newest that this program knows. */
  readonly version?: string
  readonly headers?: Readonly<Record<string, string>>
  /** Read as fast as the engine takes it. Absent: none. */
  readonly body?: Uint8Array | AsyncIterable<Uint8Array>
  /** Ends the request, and the answer. */
  readonly signal: AbortSignal
}

export type EngineAnswer = {
  readonly status: number
  /** Lower-case names, without those about the connection. */
  readonly headers: Readonly<Record<string, string>>
  /** Read once. A slow reader slows the engine. */
  readonly body: AsyncIterable<Uint8Array>
}

/** Answers what BuildKit asks for while it builds. The engine finds it by `id`. */
export type BuildSession = {
  readonly id: string
  /** For a build with the parameter `remote=client-session`, before it starts. */
  serve(files: BuildFiles): void
  close(): void
}

export type BuildFile = {
  /** Relative and normalized: `src/main.ts`. */
  readonly path: string
  readonly type: 'file' | 'directory' | 'symlink'
  readonly mode: number
  readonly modifiedMs: number
  /** Of a symbolic link; else empty. */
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
  /** What the engine refuses is an answer, too. Throws E_RUNTIME_UNAVAILABLE when it gives none. */
  ask(request: EngineRequest): Promise<EngineAnswer>
  /** `secrets`: by the names that a Dockerfile has for them. Null: the engine has no BuildKit. Throws E_RUNTIME_UNAVAILABLE. */
  openBuildSession(secrets: ReadonlyMap<string, Buffer>, signal: AbortSignal): Promise<BuildSession | null>
}
