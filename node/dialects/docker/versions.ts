/** The versions of Docker's API that a node serves. */

import { PEER_HEADER } from '../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import { invalid } from '../../diagnostics/errors.ts'

/** The newest one, and the one that paths without a version mean. docker, compose 2 and 5 speak the lower of this and their own. */
export const API_VERSION = '1.52'
/** docker-py 7 refuses less. */
export const API_VERSION_MIN = '1.24'

/**
 * Some clients speak whatever `GET /version` states, even if they do not know it. They are told the newest one that they were written for.
 */
const KNOWN_TO: readonly (readonly [userAgent: string, version: string])[] = [
  ['docker-compose/1.', '1.41'],
  ['docker-sdk-python/', '1.44'],
]

export const newestFor = (userAgent = ''): string =>
  KNOWN_TO.find(([start]) => userAgent.startsWith(start))?.[1] ?? API_VERSION

/**
 * What a reply must look like for its client. Later versions mostly add fields, which older clients ignore. By the version history of
 * Docker's API, these differ before 1.42, where Tutti has no other reply:
 *
 * | request | clients below | get |
 * |---|---|---|
 * | GET /networks | 1.28 | `Containers` of each network, as GET /networks/NAME has it |
 * | POST /containers/ID/wait | 1.30 | no headers before the container ends; they do not need that |
 * | GET /containers/json, /containers/ID/json | 1.25 | the state `exited` instead of `removing` |
 * | GET /info | 1.25 | `SecurityOptions` as `seccomp` instead of `name=seccomp,profile=default` |
 * | GET /images/json | 1.41 | the parameter `filter`, a name, beside `filters` |
 */
export type Dialogue = {
  /** The client speaks an older version, and does not know what is new in this one. */
  isBelow(version: string): boolean
  /** The client expects what this version has removed. Paths without a version keep all fields, for the scripts that read them. */
  keepsFieldsOf(version: string): boolean
}

type Head = Pick<ApiRequest, 'path'> & Partial<Pick<ApiRequest, 'headers' | 'isForwarded'>>

export const dialogueOf = (request: Head): Dialogue => {
  const spoken = spokenVersion(request)
  const isBelow = (version: string): boolean => numberOf(spoken ?? API_VERSION) < numberOf(version)
  return { isBelow, keepsFieldsOf: version => spoken === undefined || isBelow(version) }
}

export const speaksBelow = (request: Head, version: string): boolean => dialogueOf(request).isBelow(version)

const PREFIX = /^\/v(\d+\.\d+)(?=\/)/

/** Undefined: the path has none. */
export const spokenVersion = ({ path, headers, isForwarded }: Head): string | undefined => {
  const [, version] = PREFIX.exec(path) ?? []
  return version === undefined || isForwarded !== true ? version : (headers?.[PEER_HEADER] ?? version)
}

const numberOf = (version: string): number => {
  const [major = '', minor = ''] = version.split('.')
  return Number(major) * 1_000 + Number(minor)
}

/** Refuses other versions in the words of Docker's own servers. */
export const checkVersion = (request: Head): void => {
  const version = spokenVersion(request)
  if (version === undefined) return
  if (numberOf(version) > numberOf(API_VERSION))
    throw invalid(`client version ${version} is too new. Maximum supported API version is ${API_VERSION}`)
  if (speaksBelow(request, API_VERSION_MIN))
    throw invalid(
      `client version ${version} is too old. Minimum supported API version is ${API_VERSION_MIN}, please upgrade your client to a newer version`,
    )
}
