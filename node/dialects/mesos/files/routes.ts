/** The `/files/` endpoints, through which Mesos' web UI and tools browse, read and download task sandboxes. */
import { basename } from 'node:path/posix'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { VIEWER } from '../../../api/operations/operation.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Handler, type Route, route } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { type FileInfo, sandboxFiles } from './files.ts'

/** The maximum number of bytes in one `read` response. */
const LENGTH_MAX = 1_024 * 1_024
const LENGTH_DEFAULT = 64 * 1_024
const DIRECTORY = 0o040_000
const SECOND = 1_000

/** Formats a file mode as `ls -l` does, such as `-rw-r--r--`. */
export const formatMode = (mode: number): string => {
  const letters = [...'rwxrwxrwx'].map((letter, at) => (mode & (1 << (8 - at)) ? letter : '-'))
  return `${mode & DIRECTORY ? 'd' : '-'}${letters.join('')}`
}

const viewFile = ({ path, size, mtimeMs, mode }: FileInfo): JsonMap => ({
  path,
  size,
  mtime: Math.round(mtimeMs / SECOND),
  mode: formatMode(mode),
  nlink: 1,
  uid: 'root',
  gid: 'root',
})

const pathOf = ({ query }: ApiRequest): string => {
  if (query.path) return query.path
  throw invalid({ message: 'path is missing', try: '?path= with the directory of a task' })
}

/** Parses a non-negative integer query parameter. Returns null if it is absent or -1. */
const parseAmount = ({ query }: ApiRequest, name: string): number | null => {
  const text = query[name]
  if (text === undefined || text === '' || text === '-1') return null
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw invalid(`${name} must be a non-negative integer or -1, got "${text}"`)
}

export const fileRoutes = (deps: DialectDeps): readonly Route[] => {
  const files = sandboxFiles(deps)
  const routes: Readonly<Record<string, Handler>> = {
    browse: async request => json((await files.list(request, pathOf(request))).map(viewFile)),
    /** Without an offset, returns no data and the file's size as the offset. */
    async read(request) {
      const offset = parseAmount(request, 'offset')
      const length =
        offset === null ? 0 : Math.min(LENGTH_MAX, parseAmount(request, 'length') ?? LENGTH_DEFAULT)
      const { size, data } = await files.read(request, pathOf(request), { offset: offset ?? 0, length })
      return json({ data: data.toString(), offset: offset ?? size })
    },
    async download(request) {
      const path = pathOf(request)
      const name = basename(path).replace(/[^\w.-]/g, '_')
      return {
        status: 200,
        headers: {
          'content-type': 'application/octet-stream',
          'content-disposition': `attachment; filename=${name}`,
        },
        body: await files.content(request, path),
      }
    },
  }
  return Object.entries(routes).flatMap(([name, handler]) =>
    ['', '.json'].map(end => route('GET', `/files/${name}${end}`, VIEWER, handler)),
  )
}
