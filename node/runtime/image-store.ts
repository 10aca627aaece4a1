/** The images of a runtime that has some. */

/** Credentials for registries, from a config or secret of the cluster. */
export type RegistryConfig = {
  readonly name: string
  /** As in Docker's `config.json`. Null: it is missing, or has none. */
  readonly text: string | null
}

export type DigestOptions = {
  readonly registryConfigs: readonly RegistryConfig[]
  readonly signal: AbortSignal
}

/** What a node has under a name, or under a digest of it. */
export type HeldImage = {
  /** `sha256:…`: the engine's own name for the content. */
  readonly id: string
  readonly bytes: number
  /** `linux/arm64`: what it can run on. */
  readonly platform: string
}

export type ImageCopy = HeldImage & {
  /** The node that has it. */
  readonly from: string
  /** What `save` gives there. */
  readonly archive: AsyncIterable<Uint8Array>
}

/** An image that the command line has built, or a copy of any built image. */
export type HeldBuild = {
  /** By which the cluster knows it. */
  readonly id: string
  /** As the engine has them; at least one. */
  readonly tags: readonly string[]
  /** The digest of its files, which is part of its name. Null: another client has built it. */
  readonly digest: string | null
  readonly createdAtMs: number
}

export type BuildStore = {
  list(): Promise<readonly HeldBuild[]>
  /** False: a container uses it. */
  remove(build: HeldBuild): Promise<boolean>
  /** Removes the cache that no build has used for this time. Returns the freed bytes. */
  pruneCache(unusedForMs: number): Promise<number>
}

export type SpaceNeed = {
  /** A pull or build has just found the disk full. */
  readonly isFull: boolean
  /** The expected size of an image that is to be built or copied; 0: unknown. Absent: none is. */
  readonly imageBytes?: number
}

/** The disk on which the engine keeps images. `isLow`: builds and pulls may fail soon. */
export type ImageDisk = { readonly freeBytes: number; readonly totalBytes: number; readonly isLow: boolean }

/** What a runtime asks of its node. */
export type ImageNeighbours = {
  /**
   * From a node that has it for this platform, or for any if that is null. Null: none does. `busy`: those that do have no time; with `waits` they are asked until one
   * has. Throws what the connection throws.
   */
  copyOf(
    wanted: { readonly image: string; readonly digest: string | null; readonly platform: string | null },
    options: { readonly signal: AbortSignal; readonly waits: boolean },
  ): Promise<ImageCopy | 'busy' | null>
  /** Evicts images and build cache if the disk has little room, or has just been found full. Whether anything went. */
  makeRoom(need: SpaceNeed): Promise<boolean>
  /** Null: the engine is on another machine. */
  measureDisk(): Promise<ImageDisk | null>
  /** Whether the image was built or loaded in the cluster, so that no registry has it. */
  isBuilt(image: string, id: string | undefined): boolean
  /** Ids of the same program for several kinds of processors, by `linux/arm64`. Null: it has only one. */
  variantsOf(image: string, id: string): Readonly<Record<string, string>> | null
}

export type ImageStore = Pick<ImageNeighbours, 'makeRoom' | 'measureDisk'> & {
  readonly builds: BuildStore
  /**
   * `sha256:…` of what the registry has under the name now, or of what is here when it does not answer. Null: an image that was built
   * or loaded here, and one that nobody knows. Throws when neither the registry answers nor an image is here.
   */
  digestOf(image: string, options: DigestOptions): Promise<string | null>
  find(image: string, digest: string | null): Promise<HeldImage | null>
  /** As an archive for another engine. */
  save(image: string, digest: string | null, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Takes a copy from another node unless the image is here. Waits for nodes that are busy. False: no node has it. */
  copyHere(image: string, id: string, signal: AbortSignal): Promise<boolean>
  /**
   * Removes images that this runtime has pulled and no container uses, the least recently used first, until `isEnough`. `isWanted`: by
   * name, with the digest behind an `@`. Returns the names of those that went.
   */
  removeUnused(options: {
    isWanted(name: string): boolean
    isEnough(): Promise<boolean>
  }): Promise<readonly string[]>
  /** Absent neighbours: only registries are asked. */
  connect(neighbours: ImageNeighbours): void
}
