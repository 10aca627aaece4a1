/**
 * The standard gRPC health check (grpc.health.v1.Health/Check) as a single request over cleartext HTTP/2. The request
 * has one field and only one byte of the response matters, so no gRPC library is needed.
 */
import { type ClientHttp2Session, connect, constants } from 'node:http2'
import { isIPv6 } from 'node:net'

/** ServingStatus of health.proto. */
const STATUSES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'] as const

/** The gRPC status code for an unknown method, which means that the server has no health service. */
const UNIMPLEMENTED = '12'

const PREFIX_BYTES = 5
/** A valid response has 7 bytes. */
const RESPONSE_BYTES_MAX = 1_024

export type GrpcResult = { readonly ok: boolean; readonly text: string }

type Check = {
  readonly host: string
  readonly port: number
  readonly service: string
  readonly timeoutMs: number
}

/** Never rejects. */
export const probeGrpc = ({ host, port, service, timeoutMs }: Check): Promise<GrpcResult> =>
  new Promise(resolve => {
    let session: ClientHttp2Session | null = null
    const settle = (ok: boolean, text: string): void => {
      clearTimeout(deadline)
      resolve({ ok, text })
      session?.destroy()
    }
    const deadline = setTimeout(() => settle(false, `no response within ${timeoutMs} ms`), timeoutMs)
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
    let body = Buffer.alloc(0)
    let grpcStatus: string | undefined
    let httpStatus = 0
    stream.on('response', headers => {
      httpStatus = headers[':status'] ?? 0
      // A Trailers-Only response carries the gRPC status in its headers.
      grpcStatus = singleValue(headers['grpc-status'])
    })
    stream.on('trailers', trailers => {
      grpcStatus = singleValue(trailers['grpc-status']) ?? grpcStatus
    })
    stream.on('data', (chunk: Buffer) => {
      body = Buffer.concat([body, chunk])
      if (body.length > RESPONSE_BYTES_MAX) settle(false, 'the response is not a health status')
    })
    stream.on('error', error => settle(false, error.message))
    stream.on('end', () => {
      if (httpStatus !== 200) return settle(false, `HTTP status ${httpStatus}`)
      if (grpcStatus === UNIMPLEMENTED) return settle(false, 'the server has no gRPC health service')
      if (grpcStatus !== '0') return settle(false, `gRPC code ${grpcStatus ?? 'missing'}`)
      const status = decodeStatus(body)
      settle(status === 'SERVING', status)
    })
    stream.end(encodeRequest(service))
  })

const singleValue = (header: string | string[] | undefined): string | undefined =>
  typeof header === 'string' ? header : undefined

/** Encodes a HealthCheckRequest: the compression flag (0), the length, then field 1 with the service name. */
const encodeRequest = (service: string): Buffer => {
  const name = Buffer.from(service)
  const message =
    name.length === 0 ? name : Buffer.concat([Buffer.from([0x0a, ...varint(name.length)]), name])
  const prefix = Buffer.alloc(PREFIX_BYTES)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

const varint = (value: number): number[] =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)]

/** Decodes field 1 of a HealthCheckResponse. Protobuf omits the default value 0. */
const decodeStatus = (body: Buffer): string => {
  const message = body.subarray(PREFIX_BYTES)
  const status = message[0] === 0x08 ? (message[1] ?? 0) : 0
  return STATUSES[status] ?? `status ${status}`
}
