/** Recognises containers in shell form, which Mesos documents describe by a single command line. Pure. */
import type { ContainerSpec } from '../../../scheduler/index.ts'

/** Whether the container runs `/bin/sh -c LINE`, and so can be written as the field `cmd`. */
export const isShellForm = ({ image, entrypoint = [], command }: ContainerSpec): boolean => {
  const argv = image === null ? command : entrypoint
  const rest = image === null ? entrypoint.length === 0 && command.length === 3 : command.length === 1
  return argv[0] === '/bin/sh' && argv[1] === '-c' && rest && (image === null || entrypoint.length === 2)
}
