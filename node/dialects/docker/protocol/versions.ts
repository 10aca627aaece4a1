/** The versions of Docker's API that a node serves. */

import { PEER_HEADER } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'

/**
 * The newest version, and the default for unversioned paths. docker and Compose 2 and 5 negotiate the lower of this
 * version and their own.
 */
export const API_VERSION = '1.52'
/** docker-py 7 rejects lower versions. */
export const API_VERSION_MIN = '1.24'

/**
 * Some clients use whatever version `GET /version` reports, even one that they do not support. They get the newest
 * version that they were written for.
 */
const NEWEST_BY_CLIENT: readonly (readonly [userAgent: string, version: string])[] = [
  ['docker-compose/1.', '1.41'],
  ['docker-sdk-python/', '1.44'],
]

export const newestFor = (userAgent = ''): string =>
  NEWEST_BY_CLIENT.find(([start]) => userAgent.startsWith(start))?.[1] ?? API_VERSION

/**
 * The client's API version, which determines the shape of a response. Later versions mostly add fields, which older
 * clients ignore. According to Docker's API version history, clients below 1.42 expect these differences, which Tutti
 * does not emulate:
 * - below 1.25: the state `exited` instead of `removing` in container lists and inspections
 * - below 1.25: `SecurityOptions` in GET /info as `seccomp` instead of `name=seccomp,profile=default`
 * - below 1.28: `Containers` for each network in GET /networks, as in GET /networks/NAME
 * - below 1.30: no headers from POST /containers/ID/wait until the container exits; they do not need this
 * - below 1.41: the parameter `filter`, a name, in addition to `filters` in GET /images/json
 */
export type ClientApi = {
  /** Whether the client's version is older than `version`. */
  isBelow(version: string): boolean
  /**
   * Whether the client expects the fields that `version` removed. Unversioned paths keep all fields, for scripts that
   * read them.
   */
  keepsFieldsOf(version: string): boolean
}

type Head = Pick<ApiRequest, 'path'> & Partial<Pick<ApiRequest, 'headers' | 'isForwarded'>>

export const clientApiOf = (request: Head): ClientApi => {
  const requested = pathVersion(request)
  const isBelow = (version: string): boolean => numberOf(requested ?? API_VERSION) < numberOf(version)
  return { isBelow, keepsFieldsOf: version => requested === undefined || isBelow(version) }
}

export const isApiBelow = (request: Head, version: string): boolean => clientApiOf(request).isBelow(version)

const PREFIX = /^\/v(\d+\.\d+)(?=\/)/

/** Returns undefined for an unversioned path. */
export const pathVersion = ({ path, headers, isForwarded }: Head): string | undefined => {
  const [, version] = PREFIX.exec(path) ?? []
  return version === undefined || isForwarded !== true ? version : (headers?.[PEER_HEADER] ?? version)
}

const numberOf = (version: string): number => {
  const [major = '', minor = ''] = version.split('.')
  return Number(major) * 1_000 + Number(minor)
}

/** Rejects unsupported versions with Docker's wording. */
export const checkVersion = (request: Head): void => {
  const version = pathVersion(request)
  if (version === undefined) return
  if (numberOf(version) > numberOf(API_VERSION))
    throw invalid(`client version ${version} is too new. Maximum supported API version is ${API_VERSION}`)
  if (isApiBelow(request, API_VERSION_MIN))
    throw invalid(
      `client version ${version} is too old. Minimum supported API version is ${API_VERSION_MIN}, please upgrade your client to a newer version`,
    )
}
