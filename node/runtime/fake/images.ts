/** The images of a simulated host. Each uses one gigabyte of its disk. */
import type { ContainerSpec } from '../../../scheduler/index.ts'
import type { ImagePeers, ImageStore } from '../image-store.ts'
import { exactName } from '../images/name.ts'

const IMAGE_BYTES = 1_000_000_000

type Named = Pick<ContainerSpec, 'image' | 'imageDigest'>

export const imageOf = ({ image, imageDigest }: Named): string => exactName(image ?? '', imageDigest)

export class FakeImages implements Pick<ImageStore, 'removeUnused'> {
  readonly #countMax: number
  readonly #isUsed: (name: string) => boolean
  /** In LRU order, least recently used first. */
  readonly #names = new Set<string>()
  freeSpace: ImagePeers['freeSpace'] = async () => false
  onRemoved: (name: string) => void = () => undefined

  /** `isUsed` returns whether a container uses the image, in which case an engine would not remove it. */
  constructor(countMax: number, isUsed: (name: string) => boolean) {
    this.#countMax = countMax
    this.#isUsed = isUsed
  }

  /** The disk usage, in the form that the node's image garbage collector measures it. */
  room() {
    const freeBytes = Math.max(0, this.#countMax - this.#names.size) * IMAGE_BYTES
    return { freeBytes, totalBytes: this.#countMax * IMAGE_BYTES, freeFiles: 1, totalFiles: 0 }
  }

  has(image: Named): boolean {
    return this.#names.has(imageOf(image))
  }

  async pull(image: Named): Promise<void> {
    if (!this.has(image)) await this.freeSpace({ isFull: false })
    this.#names.delete(imageOf(image))
    this.#names.add(imageOf(image))
  }

  async removeUnused({
    isWanted,
    isEnough,
  }: Parameters<ImageStore['removeUnused']>[0]): Promise<readonly string[]> {
    const removed: string[] = []
    for (const name of this.#names) {
      if (isWanted(name)) continue
      if (await isEnough()) break
      if (this.#isUsed(name)) continue
      this.#names.delete(name)
      this.onRemoved(name)
      removed.push(name)
    }
    return removed
  }
}
