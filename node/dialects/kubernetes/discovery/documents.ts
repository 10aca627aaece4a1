/**
 * Serves documents that are constant while the daemon runs, with ETags, so that clients can cache and revalidate them.
 */
import { createHash } from 'node:crypto'
import { compressed } from '../../../api/http/compression.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Document = {
  readonly contentType: string
  /** Builds the body. It is called only if the client has no current copy. */
  build(): Promise<string | Uint8Array>
  /** Identifies the content. The ETag is derived from it. */
  readonly version: string
}

export const documentReply = async (
  request: Pick<ApiRequest, 'headers'>,
  { contentType, build, version }: Document,
): Promise<Reply> => {
  const etag = `"${hashOf(`${contentType} ${version}`)}"`
  const common = { etag, vary: 'Accept', 'cache-control': 'no-cache, private' }
  if (request.headers['if-none-match']?.includes(etag)) return { status: 304, headers: common, body: '' }
  return compressed(request, {
    status: 200,
    headers: { ...common, 'content-type': contentType },
    body: await build(),
  })
}

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').toUpperCase()
