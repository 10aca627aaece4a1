/**
 * The standard health check of gRPC (grpc.health.v1.Health/Check) as a single question over HTTP/2 without TLS. A request has one field,
 * and of the answer one byte counts, so this needs no library.
 */
import { type ClientHttp2Session, connect, constants } from 'node:http2'
import { isIPv6 } from 'node:net'

/** ServingStatus of health.proto. */
const STATUSES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'] as const

/** Its code for an unknown method: the program has no health service. */
const UNIMPLEMENTED = '12'

const PREFIX_BYTES = 5
/** An answer has 7 bytes. */
const ANSWER_BYTES_MAX = 1_024

export type GrpcAnswer = { readonly ok: boolean; readonly text: string }

type Question = {
  readonly host: string
  readonly port: number
  readonly service: string
  readonly timeoutMs: number
}

/** Never rejects. */
export const askGrpcHealth = ({ host, port, service, timeoutMs }: Question): Promise<GrpcAnswer> =>
  new Promise(resolve => {
    let session: ClientHttp2Session | null = null
    const settle = (ok: boolean, text: string): void => {
      clearTimeout(deadline)
      resolve({ ok, text })
      session?.destroy()
    }
    const deadline = setTimeout(() => settle(false, `no answer within ${timeoutMs} ms`), timeoutMs)
    session = connect(`http://${isIPv6(host) ? `[${host}]` : host}:${port}`)
    session.on('error', error => settle(false, error.message))
    session.on('close', () => settle(false, 'the connection was closed'))
    const stream = session.request({
      [constants.HTTP2_HEADER_METHOD]: 'POST',
      [constants.HTTP2_HEADER_PATH]: '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
      te: 'trailers',
      'user-agent': 'tutti-probe',
      'grpc-timeout': `${timeoutMs}m`,
    })
    let answer = Buffer.alloc(0)
    let grpcStatus: string | undefined
    let httpStatus = 0
    stream.on('response', headers => {
      httpStatus = headers[':status'] ?? 0
      // An answer that only says no has its code here instead of in a trailer.
      grpcStatus = textOf(headers['grpc-status'])
    })
    stream.on('trailers', trailers => {
      grpcStatus = textOf(trailers['grpc-status']) ?? grpcStatus
    })
    stream.on('data', (chunk: Buffer) => {
      answer = Buffer.concat([answer, chunk])
      if (answer.length > ANSWER_BYTES_MAX) settle(false, 'the answer is no health status')
    })
    stream.on('error', error => settle(false, error.message))
    stream.on('end', () => {
      if (httpStatus !== 200) return settle(false, `HTTP status ${httpStatus}`)
      if (grpcStatus === UNIMPLEMENTED) return settle(false, 'the program has no gRPC health service')
      if (grpcStatus !== '0') return settle(false, `gRPC code ${grpcStatus ?? 'missing'}`)
      const status = servingStatusOf(answer)
      settle(status === 'SERVING', status)
    })
    stream.end(requestOf(service))
  })

const textOf = (header: string | string[] | undefined): string | undefined =>
  typeof header === 'string' ? header : undefined

/** Not compressed, the length, then field 1 of HealthCheckRequest: the name of the service. */
const requestOf = (service: string): Buffer => {
  const name = Buffer.from(service)
  const message =
    name.length === 0 ? name : Buffer.concat([Buffer.from([0x0a, ...varint(name.length)]), name])
  const prefix = Buffer.alloc(PREFIX_BYTES)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

const varint = (value: number): number[] =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)]

/** Field 1 of HealthCheckResponse; the default value 0 is not sent. */
const servingStatusOf = (answer: Buffer): string => {
  const message = answer.subarray(PREFIX_BYTES)
  const status = message[0] === 0x08 ? (message[1] ?? 0) : 0
  return STATUSES[status] ?? `status ${status}`
}
