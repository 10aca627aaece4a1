/** Paths and download URLs for the Mesos sandbox, the directory that holds a task's files. Pure. */
import { DOWNLOADS_FOLDER } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'

/** Resolves a relative path in a container with an image against the sandbox directory. */
export const sandboxPath = (path: string, hasImage: boolean): string =>
  path.startsWith('/') || !hasImage ? path : `${DOWNLOADS_FOLDER}/${path}`

/**
 * Returns the URL if it is HTTP or HTTPS, and otherwise throws E_INVALID. `list` is the document field that contains
 * it.
 */
export const requireHttpUrl = (url: string, list: string): string => {
  if (/^https?:\/\//i.test(url)) return url
  throw invalid({
    message: `${list} has the address "${url}", which is not an HTTP URL`,
    try: /^(?:file:|\/)/i.test(url)
      ? "mount the node's folder as a volume with a hostPath; for registry logins, use pullConfig"
      : 'serve the file at an address with https://',
  })
}
