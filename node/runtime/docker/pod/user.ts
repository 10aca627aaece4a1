/** The settings that depend on the image's user: `runAsNonRoot`, and a group without a user. Follows the kubelet's `verifyRunAsNonRoot`. */
import type { ContainerCreateOptions } from 'dockerode'
import { Failure } from '../../../diagnostics/errors.ts'
import { inspectImage } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import type { ContainerRun } from '../../runtime.ts'

/** Adds the image's user where the container names only a group. Throws E_COMMAND_INVALID if the container must not run as that user. */
export const resolveUser = async (
  engine: Engine,
  { spec }: ContainerRun,
  options: ContainerCreateOptions,
): Promise<ContainerCreateOptions> => {
  const [own = '', group] = (spec.user ?? '').split(':')
  const mustNotBeRoot = spec.security?.runAsNonRoot === true
  if (!mustNotBeRoot && (own !== '' || group === undefined)) return options
  const user = own === '' ? await fetchImageUser(engine, options.Image ?? '') : own
  if (mustNotBeRoot) assertNonRoot(spec.name, user)
  return group === undefined ? options : { ...options, User: `${user}:${group}` }
}

const fetchImageUser = async (engine: Engine, image: string): Promise<string> =>
  (await inspectImage(engine, image)).Config.User?.split(':')[0] || '0'

/** Engines truncate larger ids to 32 bits, which can give 0. */
const UID_MAX = 2 ** 31 - 1

const assertNonRoot = (container: string, user: string): void => {
  const uid = /^\d+$/.test(user) ? Number(user) : null
  if (uid !== null && uid > 0 && uid <= UID_MAX) return
  throw new Failure('E_COMMAND_INVALID', {
    message:
      uid === 0 || user === 'root'
        ? `The container ${container} has runAsNonRoot and would run as root.`
        : `The container ${container} has runAsNonRoot, and its user ${user} cannot be verified as non-root.`,
    why: "only a numeric user id proves it, because the image's /etc/passwd can map any name to root",
    try: 'set a numeric user other than 0: runAsUser, or USER in the Dockerfile',
  })
}
