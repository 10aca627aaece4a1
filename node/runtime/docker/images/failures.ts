/** Classifies the errors of pulls, and builds the E_IMAGE_MISSING failures that users see. */
import { Failure, messageOf } from '../../../diagnostics/errors.ts'
import { EngineRefusal } from '../../engine/client.ts'
import type { FoundAuth } from '../../images/credentials.ts'
import type { LocalImage } from './calls.ts'

/** The status that is used for a registry timeout. */
const TIMEOUT_STATUS = 504

/** Whether the registry rejected the request, so that other credentials may succeed. */
export const isRefusal = (thrown: unknown): boolean =>
  !(thrown instanceof Failure) &&
  !isDiskFull(thrown) &&
  !(thrown instanceof EngineRefusal && thrown.status === TIMEOUT_STATUS)

export const isDiskFull = (thrown: unknown): boolean => /no space left on device/i.test(messageOf(thrown))

const reasonOf = (thrown: unknown, { lookupError }: FoundAuth): string =>
  lookupError === null
    ? messageOf(thrown)
    : `${messageOf(thrown)} (tried without credentials: ${lookupError})`

const CAUSE_CHARACTERS_MAX = 60

/**
 * A short cause for the pod's status in listings. Engines put the URL and the layers first in an error, and the root
 * cause last.
 */
export const causeOf = (thrown: unknown, { lookupError }: FoundAuth): string => {
  const cause = messageOf(thrown).trim().split(/:\s+/).at(-1) ?? ''
  const short = cause.length <= CAUSE_CHARACTERS_MAX ? cause : `${cause.slice(0, CAUSE_CHARACTERS_MAX - 1)}…`
  return lookupError === null ? short : `${short} (no credentials)`
}

export const missing = (
  image: string,
  local: LocalImage | null,
  thrown: unknown,
  found: FoundAuth,
): Failure => {
  const isNameInvalid = /invalid reference format|repository name must be/i.test(messageOf(thrown))
  const facts = { image, cause: causeOf(thrown, found), ...(isNameInvalid ? { isNameInvalid } : {}) }
  if (isDiskFull(thrown))
    return new Failure(
      'E_IMAGE_MISSING',
      {
        message: `The disk for images is full, so ${image} cannot be pulled.`,
        why: reasonOf(thrown, found),
        try: 'free some space on this node: docker system df, docker image prune',
      },
      { facts, cause: thrown },
    )
  return new Failure(
    'E_IMAGE_MISSING',
    {
      message:
        local === null
          ? `The image ${image} is not on this node and cannot be pulled.`
          : `The image ${image} cannot be pulled.`,
      why: reasonOf(thrown, found),
      try: 'check the name, run docker login as the node’s user, or load it on the node: docker load < image.tar',
    },
    { facts, cause: thrown },
  )
}

export const notCopied = (image: string): Failure =>
  new Failure(
    'E_IMAGE_MISSING',
    {
      message: `The image ${image} was built in the cluster, and no node could send a copy.`,
      why: 'it was removed, the nodes that have it are unreachable, or this node’s disk is full',
      try: 'tutti images; build it again with tutti apply',
    },
    { facts: { image, cause: 'no node could send it' } },
  )

export const notPulled = (image: string): Failure =>
  new Failure(
    'E_IMAGE_MISSING',
    {
      message: `The image ${image} is not on this node.`,
      why: 'its pull policy is "never"',
      try: 'load it on the node: docker load < image.tar, or remove the pull policy',
    },
    { facts: { image, isNeverPulled: true } },
  )
