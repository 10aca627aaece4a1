/**
 * Wraps dockerode's transport to negotiate the API version, and to fail on truncated responses. On its own, dockerode
 * sends no version, and waits forever for the rest of a truncated response.
 */
import { IncomingMessage } from 'node:http'
import type Dockerode from 'dockerode'

/**
 * The oldest API version with every feature used here (a container's `Init` and `NanoCpus`): 1.25, from Docker 1.13.
 */
const MINOR_VERSION_MIN = 25
/** The newest API version whose changelog has been reviewed: 1.52, from Docker 29. Newer engines also serve it. */
const MINOR_VERSION_MAX = 52

type Dial = Dockerode['modem']['dial']
type DialRequest = Parameters<Dial>[0]

/** Makes dockerode pass every status through, so that `receive` interprets it. */
const EVERY_STATUS = Object.fromEntries(Array.from({ length: 500 }, (_, n) => [100 + n, true]))
const PING_PATH = '/_ping'

/** Wraps dockerode's `dial`. The result has the same callback contract and error shape. */
export const versionedDial = (dial: Dial): Dial => {
  let version: string | null = null

  const send = (request: DialRequest): Promise<unknown> =>
    new Promise((done, failed) => {
      const path = pathWithQuery(request)
      dial({ ...request, path, isStream: true, statusCodes: EVERY_STATUS }, (error, response) =>
        error ? failed(error) : done(response),
      )
    })

  const receive = async (response: unknown, { isStream, statusCodes }: DialRequest): Promise<unknown> => {
    if (!(response instanceof IncomingMessage)) return response
    const status = response.statusCode ?? 0
    const isOk = statusCodes?.[status] === true
    if (isOk && isStream === true) return response
    const body = await readBody(response)
    if (isOk) return body
    throw Object.assign(new Error(`status ${status}`), { statusCode: status, json: body })
  }

  /** Every ping response reports the API version, even an error response. */
  const ping = async (request: DialRequest): Promise<unknown> => {
    const response = await send(request)
    version = versionFor(response instanceof IncomingMessage ? response.headers['api-version'] : undefined)
    return response
  }

  const dispatch = async (request: DialRequest): Promise<unknown> => {
    if (request.path === PING_PATH) return receive(await ping(request), request)
    if (version === null) {
      const { abortSignal } = request
      const probe = { path: PING_PATH, method: 'GET', statusCodes: EVERY_STATUS }
      await receive(await ping(abortSignal === undefined ? probe : { ...probe, abortSignal }), probe)
    }
    return receive(await send({ ...request, path: `/v${version}${request.path}` }), request)
  }

  return (request, callback) => {
    dispatch(request).then(
      response => callback?.(null, response as IncomingMessage),
      thrown => {
        // Renegotiates after a connection error, because the engine may have been replaced, and after 400, which an
        // engine returns for an unsupported version.
        if ([undefined, 400].includes(thrown.statusCode)) version = null
        callback?.(thrown, null)
      },
    )
  }
}

/**
 * dockerode appends options after the `?`. If there are none, it drops the path's last character, so this adds a spare
 * one.
 */
const pathWithQuery = ({ path, options }: DialRequest): string =>
  path.includes('?') && Object.keys(options ?? {}).length === 0 && !path.endsWith('?') ? `${path}&` : path

/**
 * Negotiates the version to use. Throws if the engine is too old. An engine that reports no version is assumed to have
 * the minimum.
 */
export const versionFor = (reported: string | string[] | undefined): string => {
  const minor = Number(/^1\.(\d+)$/.exec(String(reported))?.[1] ?? MINOR_VERSION_MIN)
  if (minor < MINOR_VERSION_MIN)
    throw new Error(
      `it speaks version ${reported} of Docker's API, and 1.${MINOR_VERSION_MIN} is the oldest that works`,
    )
  return `1.${Math.min(minor, MINOR_VERSION_MAX)}`
}

/** Parses the body as JSON, or returns it as a string. Rejects if the response is truncated. */
const readBody = async (response: IncomingMessage): Promise<unknown> => {
  const text = Buffer.concat(await response.toArray()).toString('utf8')
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
