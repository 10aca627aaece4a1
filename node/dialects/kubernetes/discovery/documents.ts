/** Documents that stay the same while the program runs. Clients keep them, and ask only whether there are new ones. */
import { createHash } from 'node:crypto'
import { compressed } from '../../../api/http/compression.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'

export type Document = {
  readonly contentType: string
  /** Made when a client has no copy yet. */
  make(): Promise<string | Uint8Array>
  /** Of what it is made of. */
  readonly version: string
}

export const documentReply = async (
  request: Pick<ApiRequest, 'headers'>,
  { contentType, make, version }: Document,
): Promise<Reply> => {
  const etag = `"${hashOf(`${contentType} ${version}`)}"`
  const common = { etag, vary: 'Accept', 'cache-control': 'no-cache, private' }
  if (request.headers['if-none-match']?.includes(etag)) return { status: 304, headers: common, body: '' }
  return compressed(request, {
    status: 200,
    headers: { ...common, 'content-type': contentType },
    body: await make(),
  })
}

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').toUpperCase()
