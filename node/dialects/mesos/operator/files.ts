/** Files of sandboxes, as calls have them. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { sandboxFiles } from '../files/files.ts'
import { timeOf } from './agents.ts'

/** Of one answer. Clients ask for the next part. */
const LENGTH_MAX = 1_024 * 1_024

type FileQuestion = (request: ApiRequest, call: JsonMap) => Promise<JsonMap>

export const fileQuestions = (deps: DialectDeps): Readonly<Record<string, FileQuestion>> => {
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
