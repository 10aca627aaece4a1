/** `/files/`: the sandboxes of tasks, as the pages and tools of Mesos read them. */
import { basename } from 'node:path/posix'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { VIEWER } from '../../../api/operations/operation.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Handler, type Route, route } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { type FileInfo, sandboxFiles } from './files.ts'

/** Of one answer. */
const LENGTH_MAX = 1_024 * 1_024
const LENGTH_USUAL = 64 * 1_024
const DIRECTORY = 0o040_000
const SECOND = 1_000

/** `-rw-r--r--` */
export const modeText = (mode: number): string => {
  const letters = [...'rwxrwxrwx'].map((letter, at) => (mode & (1 << (8 - at)) ? letter : '-'))
  return `${mode & DIRECTORY ? 'd' : '-'}${letters.join('')}`
}

const viewFile = ({ path, size, mtimeMs, mode }: FileInfo): JsonMap => ({
  path,
  size,
  mtime: Math.round(mtimeMs / SECOND),
  mode: modeText(mode),
  nlink: 1,
  uid: 'root',
  gid: 'root',
})

const pathOf = ({ query }: ApiRequest): string => {
  if (query.path) return query.path
  throw invalid({ message: 'path is missing', try: '?path= with the directory of a task' })
}

/** Null: it is not given, or -1. */
const amountOf = ({ query }: ApiRequest, name: string): number | null => {
  const text = query[name]
  if (text === undefined || text === '' || text === '-1') return null
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw invalid(`${name} must be a whole number that is not negative, or -1, got "${text}"`)
}

export const fileRoutes = (deps: DialectDeps): readonly Route[] => {
  const files = sandboxFiles(deps)
  const routes: Readonly<Record<string, Handler>> = {
    browse: async request => json((await files.list(request, pathOf(request))).map(viewFile)),
    /** Without an offset, clients only want to know where the end is. */
    async read(request) {
      const offset = amountOf(request, 'offset')
      const length = offset === null ? 0 : Math.min(LENGTH_MAX, amountOf(request, 'length') ?? LENGTH_USUAL)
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
