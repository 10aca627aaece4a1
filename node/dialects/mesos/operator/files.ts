/** The operator calls LIST_FILES and READ_FILE, which read task sandboxes. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { mapOf } from '../../../api/manifests/json.ts'
import { sandboxFiles } from '../files/files.ts'
import { timeOf } from '../views/agents.ts'
import type { Query } from './handlers.ts'

/** The maximum number of bytes in one READ_FILE response. Clients page through larger files. */
const LENGTH_MAX = 1_024 * 1_024

export const fileQueries = (deps: DialectDeps): Readonly<Record<string, Query>> => {
  const files = sandboxFiles(deps)
  return {
    async LIST_FILES(request, { list_files }) {
      const found = await files.list(request, String(mapOf(list_files).path))
      const file_infos = found.map(({ path, size, mtimeMs, mode }) => ({
        path,
        size,
        mode,
        mtime: timeOf(Math.round(mtimeMs)),
        nlink: 1,
        uid: 'root',
        gid: 'root',
      }))
      return { list_files: { file_infos } }
    },
    async READ_FILE(request, { read_file }) {
      const { path, offset = 0, length = LENGTH_MAX } = mapOf(read_file)
      const part = { offset: Number(offset), length: Math.min(LENGTH_MAX, Number(length)) }
      const { size, data } = await files.read(request, String(path), part)
      return { read_file: { size, data: data.toString('base64') } }
    },
  }
}
