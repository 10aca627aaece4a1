/** The interface to a runtime's images, and what that store needs from the rest of the node. */

/** Credentials for registries, from a config or secret of the cluster. */
export type RegistryConfig = {
  readonly name: string
  /** In the format of Docker's `config.json`. Null if the config or secret is missing, or contains no credentials. */
  readonly text: string | null
}

export type DigestOptions = {
  readonly registryConfigs: readonly RegistryConfig[]
  readonly signal: AbortSignal
}

/** An image that is stored on a node. */
export type HeldImage = {
  /** The engine's image ID: `sha256:…`. */
  readonly id: string
  readonly bytes: number
  /** The platform, such as `linux/arm64`. */
  readonly platform: string
}

export type ImageCopy = HeldImage & {
  /** The node that sends the copy. */
  readonly from: string
  /** The output of `save` on that node. */
  readonly archive: AsyncIterable<Uint8Array>
}

/** An image that the Tutti CLI has built, or a copy of any image that was built in the cluster. */
export type HeldBuild = {
  /** The ID by which the cluster knows the image. */
  readonly id: string
  /** The image's tags in the engine. There is at least one. */
  readonly tags: readonly string[]
  /** The digest of the build's input files, which is part of the image name. Null if another client built the image. */
  readonly digest: string | null
  readonly createdAtMs: number
}

export type BuildStore = {
  list(): Promise<readonly HeldBuild[]>
  /** Returns false if a container uses the image. */
  remove(build: HeldBuild): Promise<boolean>
  /** Removes the cache that no build has used for this time. Returns the freed bytes. */
  pruneCache(unusedForMs: number): Promise<number>
}

export type SpaceNeed = {
  /** Whether a pull or build has just failed because the disk is full. */
  readonly isFull: boolean
  /**
   * The expected size of an image that is about to be built or copied, or 0 if unknown. Absent if no image is coming.
   */
  readonly imageBytes?: number
}

/** The disk on which the engine stores images. `isLow` means that builds and pulls may fail soon. */
export type ImageDisk = { readonly freeBytes: number; readonly totalBytes: number; readonly isLow: boolean }

/**
 * What the image store needs from its node: copies from peers, disk space, and the cluster's knowledge of built images.
 */
export type ImagePeers = {
  /**
   * Opens a copy from a node that has the image for `platform` (any platform if null). Returns null if no node has it,
   * and `busy` if all that have it are at their transfer limit. With `waits`, retries until one is free. Rethrows
   * connection errors.
   */
  copyOf(
    request: { readonly image: string; readonly digest: string | null; readonly platform: string | null },
    options: { readonly signal: AbortSignal; readonly waits: boolean },
  ): Promise<ImageCopy | 'busy' | null>
  /**
   * Evicts images and build cache if disk space is low, or the disk was just found full. Returns whether anything was
   * removed.
   */
  freeSpace(need: SpaceNeed): Promise<boolean>
  /** Returns null if the engine is on another machine. */
  measureDisk(): Promise<ImageDisk | null>
  /** Whether the image was built or loaded in the cluster, so that no registry has it. */
  isBuilt(image: string, id: string | undefined): boolean
  /**
   * The image IDs of a multi-platform build, keyed by platform such as `linux/arm64`. Null for a single-platform image.
   */
  variantsOf(image: string, id: string): Readonly<Record<string, string>> | null
}

export type ImageStore = Pick<ImagePeers, 'freeSpace' | 'measureDisk'> & {
  readonly builds: BuildStore
  /**
   * Resolves a name to its current registry digest (`sha256:…`), or to the local image's digest if the registry is
   * unreachable. Returns null for an image that was built or loaded locally, or that has no known digest. Throws if the
   * registry fails and there is no local image.
   */
  digestOf(image: string, options: DigestOptions): Promise<string | null>
  find(image: string, digest: string | null): Promise<HeldImage | null>
  /** Exports an image as an archive that another engine can load. */
  save(image: string, digest: string | null, signal: AbortSignal): AsyncIterable<Uint8Array>
  /**
   * Copies an image from another node unless it is already here. Waits for busy nodes. Returns false if no node has it.
   */
  copyHere(image: string, id: string, signal: AbortSignal): Promise<boolean>
  /**
   * Removes unused images that this runtime has pulled, in LRU order, until `isEnough` returns true. `isWanted`
   * protects an image, and receives `NAME` or `NAME@DIGEST`. Returns the names of the removed images.
   */
  removeUnused(options: {
    isWanted(name: string): boolean
    isEnough(): Promise<boolean>
  }): Promise<readonly string[]>
  /** Connects the store to the cluster. Until then, images come only from registries. */
  connect(peers: ImagePeers): void
}
