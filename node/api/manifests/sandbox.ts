/** The folder of a task's files, as documents for Mesos name what is in it. Pure. */
import { DOWNLOADS_FOLDER } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'

/** Relative paths begin where Mesos has the files of a task. */
export const sandboxPath = (path: string, hasImage: boolean): string =>
  path.startsWith('/') || !hasImage ? path : `${DOWNLOADS_FOLDER}/${path}`

/** `list`: where the document has the address. Throws E_INVALID. */
export const requireHttpUrl = (url: string, list: string): string => {
  if (/^https?:\/\//i.test(url)) return url
  throw invalid({
    message: `${list} has the address "${url}", which is not one of HTTP`,
    try: /^(?:file:|\/)/i.test(url)
      ? 'mount the folder of the node, by a volume with its hostPath; for logins at registries, use pullConfig'
      : 'serve the file at an address with https://',
  })
}
