/** Recognises the containers that Mesos documents describe by a shell command line. Pure. */
import type { ContainerSpec } from '../../../scheduler/index.ts'

/** A shell runs it: `cmd`. */
export const isShellForm = ({ image, entrypoint = [], command }: ContainerSpec): boolean => {
  const words = image === null ? command : entrypoint
  const rest = image === null ? entrypoint.length === 0 && command.length === 3 : command.length === 1
  return words[0] === '/bin/sh' && words[1] === '-c' && rest && (image === null || entrypoint.length === 2)
}
