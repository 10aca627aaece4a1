/** Routes that copy files from and to containers as tar archives. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { Failure, invalid } from '../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../runtime/session.ts'
import { route } from '../routes/endpoint.ts'
import type { CopyResult } from '../schema/sessions.ts'
import { pickPod } from './exec.ts'

type Target = Pick<SessionRequest, 'pod' | 'container'>

export const fileRoutes = (deps: DialectDeps): readonly Route[] => {
  const parseLocation = (request: ApiRequest, target: string): Target & { readonly path: string } => {
    const { path, container = null } = request.query
    if (path === undefined || !path.startsWith('/'))
      throw invalid({
        message: path === undefined ? 'path is missing' : `path must be absolute, got "${path}"`,
        why: 'it names a file or folder in the container, such as /etc/hosts',
      })
    return { pod: pickPod(deps, request, target).id, container, path }
  }

  return [
    route('GET', '/files/:target', SESSION_ACCESS.archive, async (request, { target = '' }) => {
      const session = await openSessionFor(deps, request, {
        type: 'archive',
        ...parseLocation(request, target),
      })
      return { status: 200, headers: { 'content-type': 'application/x-tar' }, body: readOutput(session) }
    }),
    route('PUT', '/files/:target', SESSION_ACCESS.extract, async (request, { target = '' }) => {
      const location = parseLocation(request, target)
      const session = await openSessionFor(deps, request, { type: 'extract', ...location })
      await unpackInto(session, request.bytes())
      return json({ pod: location.pod } satisfies CopyResult)
    }),
  ]
}

async function* readOutput(session: Session): AsyncGenerator<Uint8Array> {
  try {
    for await (const frame of session.frames)
      if (frame.type === 'data' && frame.stream === 'stdout') yield frame.bytes
  } finally {
    session.close()
  }
}

const unpackInto = async (session: Session, tar: AsyncIterable<Uint8Array>): Promise<void> => {
  const ended = (async () => {
    for await (const frame of session.frames) if (frame.type === 'exit') return
    throw new Failure('E_UNREACHABLE', 'the copy was interrupted')
  })()
  const sent = (async () => {
    for await (const bytes of tar) await session.write({ type: 'data', stream: 'stdin', bytes })
    await session.write({ type: 'end', stream: 'stdin' })
  })()
  try {
    // A rejected upload ends the session while the client is still sending.
    await Promise.race([ended, sent.then(() => ended)])
  } finally {
    session.close()
    sent.catch(() => {})
  }
}
