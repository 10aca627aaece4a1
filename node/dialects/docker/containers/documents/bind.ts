/**
 * Parses and formats the short mount syntax: `data:/var/lib/data`, `/srv/www:/www:ro`. Errors use Docker's wording.
 * Pure.
 */
import type { Mount } from '../../../../../scheduler/index.ts'
import { PROPAGATION_NAMES, parsePropagation } from '../../../../api/manifests/docker-flags.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

export type Bind = {
  /** Null for an anonymous volume. */
  readonly source: string | null
  readonly path: string
  readonly readOnly: boolean
  readonly propagation?: NonNullable<Mount['propagation']>
}

const ACCESS = ['ro', 'rw']
/** Options that are accepted and ignored: SELinux labels, `nocopy`, and consistency hints for macOS. */
const IGNORED = ['z', 'Z', 'nocopy', 'cached', 'delegated', 'consistent']

export const checkPath = (path: string): string => {
  if (!path.startsWith('/')) throw invalid(`invalid mount path: '${path}' mount path must be absolute`)
  if (/^\/+$/.test(path)) throw invalid("invalid specification: destination can't be '/'")
  return path
}

export const readBind = (text: string): Bind => {
  const parts = text.split(':')
  const [first = '', second, mode = '', more] = parts
  if (more !== undefined || parts.slice(0, 2).includes(''))
    throw invalid(`invalid volume specification: '${text}'`)
  const options = mode === '' ? [] : mode.split(',')
  const known = options.map(option => ({ option, propagation: parsePropagation(option) }))
  const isKnown = ({ option, propagation }: (typeof known)[number]): boolean =>
    ACCESS.includes(option) || IGNORED.includes(option) || propagation.ok
  const isContradictory = ACCESS.every(access => options.includes(access))
  if (isContradictory || !known.every(isKnown)) throw invalid(`invalid mode: ${mode}`)
  const [propagation] = known.flatMap(each => (each.propagation.ok ? [each.propagation.value] : []))
  return {
    source: second === undefined ? null : first,
    path: checkPath(second ?? first),
    readOnly: options.includes('ro'),
    ...propagation,
  }
}

export const writeBind = (source: string, { path, readOnly, propagation }: Mount): string => {
  const options = [...(readOnly ? ['ro'] : []), ...(propagation ? [PROPAGATION_NAMES[propagation]] : [])]
  return [source, path, ...(options.length === 0 ? [] : [options.join(',')])].join(':')
}

/** Returns the mount's target path. It is the merge key: another source at the same path replaces the mount. */
export const pathOfBind = (text: string): string => text.split(':').slice(0, 2).at(-1)!
