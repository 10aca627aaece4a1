/**
 * Fetches a container's downloads before each start. Files with an archive extension are extracted with the host's
 * `tar` or `unzip`, which do not write outside the target directory.
 */
import { execFile } from 'node:child_process'
import { createReadStream, createWriteStream } from 'node:fs'
import { chmod, mkdir, readdir, readlink, realpath, rm, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Download } from '../../scheduler/index.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import { type AddressGuard, denyLinkLocal, denyNodeLocal, guardedFetch, isSuccess } from './guarded-get.ts'
import type { ContainerRun } from './runtime.ts'

const run = promisify(execFile)
const DOWNLOAD_MS_MAX = 600_000
const UNPACK_MS_MAX = 300_000
const ZIP = /\.zip$/i
const TAR = /\.(?:tar|tgz|tar\.gz|tbz2|tar\.bz2|txz|tar\.xz)$/i

/** Throws E_COMMAND_INVALID with the URL that failed. */
export const downloadAll = async (
  folder: string,
  downloads: readonly Download[] = [],
  confinement?: ContainerRun['confinement'],
): Promise<void> => {
  const guard = confinement === undefined ? denyLinkLocal : denyNodeLocal(confinement.clusterRanges)
  for (const [at, download] of downloads.entries())
    try {
      // The daemon writes the files itself, with privileges that the container may lack.
      if (at > 0) await assertNoEscape(folder)
      if (confinement !== undefined && download.url.startsWith('file:'))
        throw new Error('a file on the node requires the permission host-mounts')
      await downloadOne(folder, download, guard)
    } catch (thrown) {
      throw new Failure(
        'E_COMMAND_INVALID',
        {
          message: `${download.url} cannot be fetched.`,
          why: messageOf((thrown as Error).cause ?? thrown),
          try: 'test the URL on this node: curl -I URL',
        },
        { cause: thrown },
      )
    }
}

const downloadOne = async (
  folder: string,
  { url, name, isExecutable, isKept }: Download,
  guard: AddressGuard,
): Promise<void> => {
  const path = join(folder, name ?? fileNameOf(url))
  await mkdir(dirname(path), { recursive: true })
  await pipeline(await openSource(new URL(url), guard), createWriteStream(path))
  if (isExecutable) return chmod(path, 0o755)
  if (isKept) return
  const unpack = TAR.test(path)
    ? (['tar', ['-xf', path, '-C', dirname(path), '--no-same-owner']] as const)
    : ZIP.test(path)
      ? (['unzip', ['-q', '-o', path, '-d', dirname(path)]] as const)
      : null
  if (unpack === null) return
  await run(unpack[0], unpack[1], { timeout: UNPACK_MS_MAX })
  await rm(path)
}

const openSource = async (url: URL, guard: AddressGuard): Promise<Readable> => {
  if (url.protocol === 'file:') {
    // A device or a pipe may never end.
    if (!(await stat(fileURLToPath(url))).isFile()) throw new Error('it is not a regular file')
    return createReadStream(fileURLToPath(url))
  }
  const response = await guardedFetch(url, { guard, signal: AbortSignal.timeout(DOWNLOAD_MS_MAX) })
  if (isSuccess(response)) return response
  response.destroy()
  throw new Error(`the server responded with ${response.statusCode}`)
}

const fileNameOf = (url: string): string => {
  const name = basename(decodeURIComponent(new URL(url).pathname))
  return /^\.*$/.test(name) ? 'download' : name
}

/**
 * Rejects symlinks that point out of the directory. An earlier archive may contain one, and the next download would be
 * written through it.
 */
const assertNoEscape = async (folder: string): Promise<void> => {
  const inside = `${await realpath(folder)}/`
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isSymbolicLink()) continue
    const path = join(entry.parentPath, entry.name)
    const target = resolve(await realpath(entry.parentPath), await readlink(path))
    const real = await realpath(path).catch(() => target)
    if (!`${real}/`.startsWith(inside) || !`${target}/`.startsWith(inside))
      throw new Error(`an earlier archive has the symlink ${entry.name}, which points outside the directory`)
  }
}
