/** Validates a container's image, command, environment, resources and liveness check. */
import type { ContainerSpec } from '../model/container.ts'
import { ENV_KEY } from './formats.ts'
import { checkHealth } from './health.ts'
import { checkNumber, type Report } from './report.ts'

/** Image names are limited because status reports and reasons repeat them, and both are stored in the log. */
const IMAGE_LENGTH_MAX = 512

export const checkContainer = (report: Report, path: string, container: ContainerSpec): void => {
  if ((container.image?.length ?? 0) > IMAGE_LENGTH_MAX)
    report(`${path}.image`, `an image has at most ${IMAGE_LENGTH_MAX} characters`)
  if (container.image === '') report(`${path}.image`, 'an image is not empty; leave it out to run a command')
  if (container.image === null && (container.entrypoint ?? container.command).length === 0)
    report(`${path}.command`, 'a container without an image needs a command')
  if (container.entrypoint === undefined && container.command[0] === '')
    report(`${path}.command`, 'a command does not start with an empty word')
  for (const key of Object.keys(container.env))
    if (!ENV_KEY.test(key)) report(`${path}.env`, `"${key}" is not a valid name for an environment variable`)
  checkNumber(report, `${path}.resources.cpuMillis`, container.resources.cpuMillis, 0, 10_000_000)
  checkNumber(
    report,
    `${path}.resources.memoryBytes`,
    container.resources.memoryBytes,
    0,
    Number.MAX_SAFE_INTEGER,
  )
  if (container.health) checkHealth(report, `${path}.health`, container.health, container)
}
