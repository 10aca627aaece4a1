/**
 * Browser versions of the functions that the CLI's readers import from Node.js. The build resolves every `node:` import
 * to this file, and fails if a function is missing here. A browser has no files, so each access to one fails and is
 * recorded.
 */
import { Failure } from '../../../node/diagnostics/errors.ts'

const deniedPaths: string[] = []

/** Returns the local paths that readers have tried to use since the last call. */
export const takeDeniedPaths = (): readonly string[] => deniedPaths.splice(0)

const deny = (path: string): never => {
  deniedPaths.push(path)
  throw new Failure('E_INVALID', `the dashboard cannot read ${path}`)
}

export const readFileSync = (path: string): never => deny(basename(path))

export const homedir = (): never => deny('a path below ~')

// POSIX paths. The working directory is the root.

export const sep = '/'

export const isAbsolute = (path: string): boolean => path.startsWith(sep)

const segmentsOf = (path: string): readonly string[] => {
  const segments: string[] = []
  for (const segment of path.split(sep))
    if (segment === '..') segments.pop()
    else if (segment !== '' && segment !== '.') segments.push(segment)
  return segments
}

export const resolve = (...paths: readonly string[]): string =>
  sep + segmentsOf(paths.slice(Math.max(0, paths.findLastIndex(isAbsolute))).join(sep)).join(sep)

export const join = (first: string, ...others: readonly string[]): string =>
  resolve([first, ...others].join(sep)).slice(isAbsolute(first) ? 0 : 1)

export const dirname = (path: string): string => resolve(path, '..')

export const basename = (path: string): string => segmentsOf(path).at(-1) ?? ''

export const relative = (from: string, to: string): string => {
  const [source, target] = [segmentsOf(from), segmentsOf(to)]
  const differsAt = source.findIndex((segment, at) => segment !== target[at])
  const shared = differsAt < 0 ? source.length : differsAt
  return [...source.slice(shared).map(() => '..'), ...target.slice(shared)].join(sep)
}

export const isUtf8 = (bytes: Uint8Array): boolean => {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return true
  } catch {
    return false
  }
}

export const domainToASCII = (domain: string): string =>
  domain.includes('@') ? '' : (URL.parse(`http://${domain}`)?.hostname ?? '')

/** Only the scheduler's audit trail hashes, and the readers never run it. */
export const hash = (): never => {
  throw new Error('node:crypto is not available in the dashboard')
}

/** `node:assert`. */
export default (condition: unknown, message?: string): void => {
  if (!condition) throw new Error(message ?? 'assertion failed')
}
