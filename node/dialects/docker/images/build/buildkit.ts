/** Opens the BuildKit session through which the engine requests secrets and registry credentials during a build. */

import { isMap } from '../../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure, invalid } from '../../../../diagnostics/errors.ts'
import type { BuildSession, EngineProxy } from '../../../../runtime/engine-proxy.ts'

/** The header's value is base64-encoded JSON: `{"npm":"BASE64"}`. */
const SECRETS_HEADER = 'tutti-build-secrets'

type Request = Pick<ApiRequest, 'headers' | 'query' | 'signal'>

/** Returns null if the build uses the classic builder. Throws E_INVALID. */
export const buildSession = async (engine: EngineProxy, request: Request): Promise<BuildSession | null> => {
  const { version, session = '' } = request.query
  const secrets = parseSecrets(request)
  if (version === '2' && session !== '')
    throw invalid({
      message: 'client-side BuildKit sessions are not supported',
      try: 'DOCKER_BUILDKIT=0 docker build …, or tutti run --name web .',
    })
  const kit = version === '2' ? await engine.openBuildSession(secrets, request.signal) : null
  if (kit === null && secrets.size > 0)
    throw new Failure('E_INVALID', {
      message: 'build secrets require BuildKit',
      why: version === '2' ? 'the engine that builds has none' : 'the build requests the classic builder',
      try: 'a node with Docker 18.09 or newer',
    })
  return kit
}

const parseSecrets = ({ headers }: Request): ReadonlyMap<string, Buffer> => {
  const text = headers[SECRETS_HEADER]
  if (text === undefined) return new Map()
  try {
    const all: unknown = JSON.parse(Buffer.from(text, 'base64').toString())
    if (isMap(all) && Object.values(all).every(value => typeof value === 'string'))
      return new Map(Object.entries(all).map(([id, value]) => [id, Buffer.from(String(value), 'base64')]))
  } catch {
    // The parse error is dropped, because it could quote the secrets.
  }
  throw invalid(`the header ${SECRETS_HEADER} must be the base64 of a JSON map of base64 strings`)
}
