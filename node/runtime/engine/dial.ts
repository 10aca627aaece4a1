/**
 * How a call travels to an engine: in a version of the API that both know, and with an end in every case. The library
 * names no version by itself, and it waits for ever for the rest of an answer that breaks off.
 */
import { IncomingMessage } from 'node:http'
import type Dockerode from 'dockerode'

/** The oldest version with all that is used here (`Init` and `NanoCpus` of a container): 1.25, of Docker 1.13. */
const MINOR_VERSION_MIN = 25
/** The newest whose changes were read: 1.52, of Docker 29. Newer engines serve it, too. */
const MINOR_VERSION_MAX = 52

type Dial = Dockerode['modem']['dial']
type DialRequest = Parameters<Dial>[0]

/** The library hands on an answer with any of these; what it means is decided here. */
const EVERY_STATUS = Object.fromEntries(Array.from({ length: 500 }, (_, n) => [100 + n, true]))
const PING_PATH = '/_ping'

/** `dial` is the library's own. What is returned answers in the same way, and fails with errors of the same form. */
export const sureDial = (dial: Dial): Dial => {
  let version: string | null = null

  const send = (request: DialRequest): Promise<unknown> =>
    new Promise((done, failed) => {
      const path = wholePath(request)
      dial({ ...request, path, isStream: true, statusCodes: EVERY_STATUS }, (error, answer) =>
        error ? failed(error) : done(answer),
      )
    })

  const receive = async (answer: unknown, { isStream, statusCodes }: DialRequest): Promise<unknown> => {
    if (!(answer instanceof IncomingMessage)) return answer
    const status = answer.statusCode ?? 0
    const isFine = statusCodes?.[status] === true
    if (isFine && isStream === true) return answer
    const body = await bodyOf(answer)
    if (isFine) return body
    throw Object.assign(new Error(`status ${status}`), { statusCode: status, json: body })
  }

  /** Any answer to a ping tells the version, an error too. */
  const ping = async (request: DialRequest): Promise<unknown> => {
    const answer = await send(request)
    version = versionFor(answer instanceof IncomingMessage ? answer.headers['api-version'] : undefined)
    return answer
  }

  const carry = async (request: DialRequest): Promise<unknown> => {
    if (request.path === PING_PATH) return receive(await ping(request), request)
    if (version === null) {
      const { abortSignal } = request
      const asked = { path: PING_PATH, method: 'GET', statusCodes: EVERY_STATUS }
      await receive(await ping(abortSignal === undefined ? asked : { ...asked, abortSignal }), asked)
    }
    return receive(await send({ ...request, path: `/v${version}${request.path}` }), request)
  }

  return (request, callback) => {
    carry(request).then(
      answer => callback?.(null, answer as IncomingMessage),
      thrown => {
        // Another engine may answer next, and one that no longer knows the version says 400.
        if ([undefined, 400].includes(thrown.statusCode)) version = null
        callback?.(thrown, null)
      },
    )
  }
}

/** The library puts parameters behind a `?`. Where there are none, it takes the last character away, whatever that is. */
const wholePath = ({ path, options }: DialRequest): string =>
  path.includes('?') && Object.keys(options ?? {}).length === 0 && !path.endsWith('?') ? `${path}&` : path

/** The version to ask in. Throws for an engine that is too old; engines that tell none are from that time. */
export const versionFor = (told: string | string[] | undefined): string => {
  const minor = Number(/^1\.(\d+)$/.exec(String(told))?.[1] ?? MINOR_VERSION_MIN)
  if (minor < MINOR_VERSION_MIN)
    throw new Error(
      `it speaks version ${told} of Docker's API, and 1.${MINOR_VERSION_MIN} is the oldest that works`,
    )
  return `1.${Math.min(minor, MINOR_VERSION_MAX)}`
}

/** What JSON says, else the text. Rejects when the answer breaks off. */
const bodyOf = async (answer: IncomingMessage): Promise<unknown> => {
  const chunks: Buffer[] = []
  for await (const chunk of answer) chunks.push(chunk as Buffer)
  const text = Buffer.concat(chunks).toString('utf8')
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
