/** Prerequisites with a folder of their own in the user's cache. */
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { cachePath, type Prerequisite } from './prerequisite.ts'

type Cached = Pick<Prerequisite, 'name' | 'source'> & {
  readonly packages?: readonly string[]
  /** Must change with the version of the content. */
  readonly folder: string
  /** The path that tests get, relative to the folder. */
  readonly path: string
  /** Installs into `folder`, which does not exist yet. */
  fill(folder: string): void
}

/** A marker shows that the installation is complete. An atomic rename would break environments that store their own path. */
const MARKER = 'installed'

export const cached = ({
  name,
  source,
  packages = [],
  folder,
  path,
  fill,
}: Cached): Prerequisite<string> => ({
  name,
  source,
  packages,
  find: () => (existsSync(cachePath(folder, MARKER)) ? cachePath(folder, path) : null),
  install() {
    const target = cachePath(folder)
    rmSync(target, { recursive: true, force: true })
    mkdirSync(cachePath(), { recursive: true })
    fill(target)
    mkdirSync(join(target, MARKER))
  },
})
