/** `docker cp`: copies files to and from a container as a tar archive. */

import { openSessionFor, SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { empty, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Method, Route } from '../../../api/requests/route.ts'
import { Failure, hasCode, invalid, notFound } from '../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../runtime/session.ts'
import type { Container } from '../model/containers.ts'
import { findContainer } from '../model/find.ts'
import { hasPod } from '../model/plain.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { writeInput } from '../protocol/hijack.ts'
import { FIRST_HEADER_BYTES_MAX, firstHeader, statHeader } from './archive-stat.ts'
import { archiveOfUnstarted } from './unstarted-files.ts'

export const archiveRoutes = (deps: DockerDeps): readonly Route[] => {
  const open = (
    type: 'archive' | 'extract',
    { pod, containerName }: Container,
    request: ApiRequest,
  ): Promise<Session> => {
    const target: SessionRequest = { type, pod: pod.id, container: containerName, path: pathOf(request) }
    return openSessionFor(deps, request, target)
  }

  const route = (
    method: Method,
    type: 'archive' | 'extract',
    respond: (session: Session, request: ApiRequest) => Promise<Reply>,
  ): Route => ({
    method,
    path: '/containers/:name/archive',
    access: SESSION_ACCESS[type],
    async handler(request, { name = '' }) {
      const container = findContainer(deps.gateway.state(), name, request.caller)
      if (!hasPod(container)) return archiveOfUnstarted(deps, request, container)
      try {
        return await respond(await open(type, container, request), request)
      } catch (thrown) {
        throw asMissing(thrown, pathOf(request), name)
      }
    },
  })

  return [
    route('HEAD', 'archive', async (session, request) => {
      const { headers } = await readHead(session, pathOf(request))
      session.close()
      return { status: 200, headers, body: '' }
    }),
    route('GET', 'archive', async (session, request) => {
      const { headers, bytes } = await readHead(session, pathOf(request))
      return { status: 200, headers, body: bytes }
    }),
    route('PUT', 'extract', async (session, request) => {
      // If the upload fails, closing the session also ends the loop below.
      void upload(session, request.bytes()).catch(session.close)
      for await (const frame of session.frames)
        if (frame.type === 'exit' && frame.code === 0) return empty(200)
      throw invalid('the files were not copied: the upload was cut short')
    }),
  ]
}

/** Rewrites a missing-file error to Docker's wording, which clients match. */
const asMissing = (thrown: unknown, path: string, name: string): unknown =>
  hasCode(thrown, 'E_NOT_FOUND') && 'path' in thrown.facts
    ? notFound(`Could not find the file ${path} in container ${name}`)
    : thrown

const pathOf = ({ query }: ApiRequest): string => {
  const { path = '' } = query
  if (path === '') throw invalid("bad parameter: 'path' cannot be empty")
  return path
}

/** Reads the archive up to its first tar header, because a response header describes the first file. */
const readHead = async (
  session: Session,
  path: string,
): Promise<{ readonly headers: Reply['headers']; readonly bytes: AsyncIterable<Uint8Array> }> => {
  const rest = outputOf(session)
  let read = Buffer.alloc(0)
  while (read.length < FIRST_HEADER_BYTES_MAX) {
    const next = await rest.next()
    if (next.done === true) break
    read = Buffer.concat([read, next.value])
    const header = await firstHeader(read)
    if (header === null) continue
    const headers = {
      'content-type': 'application/x-tar',
      'x-docker-container-path-stat': statHeader(path, header),
    }
    return { headers, bytes: prepend(read, rest) }
  }
  session.close()
  throw new Failure('E_INTERNAL', `${path} cannot be copied: its archive is empty or damaged`)
}

async function* prepend(first: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first
  yield* rest
}

async function* outputOf(session: Session): AsyncGenerator<Uint8Array> {
  try {
    for await (const frame of session.frames) {
      if (frame.type === 'data' && frame.stream === 'stdout') yield frame.bytes
      if (frame.type === 'exit' && frame.code === 0) return
    }
    throw new Failure('E_UNREACHABLE', 'the archive was cut short')
  } finally {
    session.close()
  }
}

const upload = async (session: Session, bytes: AsyncIterable<Uint8Array>): Promise<void> => {
  await writeInput(session, bytes)
  await session.write({ type: 'end', stream: 'stdin' })
}
