/** Translates `fetch`: the files that are downloaded before a task starts. Pure. */
import type { Download } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { requireHttpUrl } from '../../../api/manifests/sandbox.ts'
import { invalid } from '../../../diagnostics/errors.ts'

/**
 * Normalizes a URI. As in Mesos, a plain path and `file://localhost/…` also refer to files on the node. Throws
 * E_INVALID.
 */
const normalizeUri = (uri: string, list: string): string => {
  const [, path] = /^(?:file:(?:\/\/(?:localhost)?)?)?(\/[^/].*)$/is.exec(uri) ?? []
  // Mesos takes the path literally, so it is percent-encoded here. Valid escapes are kept, so that a URI survives a
  // round trip.
  if (path !== undefined) return `file://${path.replace(/[\s#?\\]|%(?![\da-f]{2})/gi, encodeURIComponent)}`
  if (!/^file:/i.test(uri)) return requireHttpUrl(uri, list)
  throw invalid(
    `${list} has the address "${uri}"; a file of the node has three slashes, as in file:///srv/app.tgz`,
  )
}

/** `name` is the field that has the list. Old clients send plain URIs in `uris` instead. */
export const readDownloads = (document: DocumentReader, name: string): readonly Download[] => [
  ...(name === 'fetch' && document.maps('fetch').length === 0
    ? document.texts('uris').map(url => ({ url: normalizeUri(url, 'uris') }))
    : []),
  ...document.maps(name).map(each => {
    const path = each.text('destPath', '') || each.text('outputFile', '')
    return {
      url: normalizeUri(each.text('uri'), name),
      ...(path === '' ? {} : { name: path }),
      ...(each.flag('executable') ? { isExecutable: true as const } : {}),
      ...(each.value('extract') === false ? { isKept: true as const } : {}),
    }
  }),
]

export const writeDownloads = (downloads: readonly Download[] = []): readonly JsonMap[] =>
  downloads.map(
    ({ url, name, isExecutable, isKept }) =>
      omitEmpty({
        uri: url,
        destPath: name ?? null,
        executable: isExecutable ?? null,
        extract: isKept ? false : null,
      }) as JsonMap,
  )
