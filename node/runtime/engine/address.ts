/** Parses an engine's address: a unix socket, or TCP with the same TLS files that the Docker CLI uses. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Failure, messageOf } from '../../diagnostics/errors.ts'

/** The subset of the Docker CLI's environment variables that Tutti reads (docs.docker.com/reference/cli/docker). */
export type EngineEnvironment = {
  readonly HOME?: string | undefined
  readonly XDG_RUNTIME_DIR?: string | undefined
  readonly DOCKER_HOST?: string | undefined
  readonly DOCKER_TLS_VERIFY?: string | undefined
  readonly DOCKER_CERT_PATH?: string | undefined
  readonly DOCKER_CONFIG?: string | undefined
  readonly DOCKER_CONTEXT?: string | undefined
}

export type EngineTls = { readonly ca: Buffer; readonly cert: Buffer; readonly key: Buffer }

export type EngineAddress = {
  /** The display form: a socket path, or `tcp://HOST:PORT`. */
  readonly text: string
  readonly target: { readonly socketPath: string } | { readonly host: string; readonly port: number }
  readonly tls: EngineTls | null
}

const PORT_PLAIN = 2_375
const PORT_TLS = 2_376

/**
 * Accepts a path, `unix://PATH` or `tcp://HOST:PORT`. Throws E_INVALID for any other form, and for missing TLS files.
 */
export const engineAddressOf = (text: string, environment: EngineEnvironment = {}): EngineAddress => {
  const scheme = /^([a-z]+):\/\//.exec(text)?.[1]
  if (scheme === undefined) return { text, target: { socketPath: text }, tls: null }
  const rest = text.slice(scheme.length + '://'.length)
  if (scheme === 'unix') return { text: rest, target: { socketPath: rest }, tls: null }
  if (scheme === 'ssh') throw overSsh(text, rest)
  const match = /^(?:\[([0-9a-fA-F:]+)\]|([A-Za-z0-9.-]+))(?::(\d{1,5}))?\/?$/.exec(rest)
  const host = match?.[1] ?? match?.[2]
  if (scheme !== 'tcp' || host === undefined)
    throw new Failure('E_INVALID', {
      message: `${text} is not the address of a container engine`,
      why: 'it must be the path of a socket, unix://PATH or tcp://HOST:PORT',
      try: '--docker-socket /var/run/docker.sock',
    })
  const tls = environment.DOCKER_TLS_VERIFY ? readTlsFiles(environment) : null
  const port = Number(match?.[3] ?? (tls === null ? PORT_PLAIN : PORT_TLS))
  return { text, target: { host, port }, tls }
}

/** False if the engine is on another machine, where this machine's addresses do not apply. */
export const isLocalEngine = ({ target }: EngineAddress): boolean =>
  'socketPath' in target || /^(127\.|::1$|localhost$)/.test(target.host)

const readTlsFiles = ({ HOME, DOCKER_CERT_PATH }: EngineEnvironment): EngineTls => {
  const folder = DOCKER_CERT_PATH || join(HOME ?? '/', '.docker')
  const read = (file: string): Buffer => {
    try {
      return readFileSync(join(folder, file))
    } catch (cause) {
      throw new Failure(
        'E_INVALID',
        {
          message: `the key file ${join(folder, file)} for the container engine cannot be read`,
          why: messageOf(cause),
          try: 'set the directory with ca.pem, cert.pem and key.pem: DOCKER_CERT_PATH=PATH',
        },
        { cause },
      )
    }
  }
  return { ca: read('ca.pem'), cert: read('cert.pem'), key: read('key.pem') }
}

/** The error for when `DOCKER_HOST` names a remote engine and there is no local one. */
export const engineElsewhere = (host: string): Failure =>
  host.startsWith('ssh://')
    ? overSsh(host, host.slice('ssh://'.length))
    : new Failure('E_RUNTIME_UNAVAILABLE', {
        message: 'No container engine responds on this machine.',
        why: `DOCKER_HOST names ${host}, but a node uses a remote engine only with --docker-socket`,
        try: `--docker-socket ${host}`,
      })

const overSsh = (text: string, target: string): Failure =>
  new Failure('E_INVALID', {
    message: `${text}: a container engine cannot be reached over SSH directly`,
    why: 'a node keeps many connections to its engine open for as long as it runs',
    try: `start the node on that machine, or forward the socket: ssh -N -L /run/engine.sock:/var/run/docker.sock ${target}    then: --docker-socket /run/engine.sock`,
  })
