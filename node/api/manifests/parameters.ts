/** Flags of `docker run` by name and value, as documents for Mesos list them: `parameters: [{ key, value }]`. Pure. */
import type { ContainerSpec, PodTemplate } from '../../../scheduler/index.ts'
import { parametersOf } from './docker-parameters.ts'
import type { JsonMap } from './json.ts'

/** A shell runs it: `cmd`. */
export const isLine = ({ image, entrypoint = [], command }: ContainerSpec): boolean => {
  const words = image === null ? command : entrypoint
  const rest = image === null ? entrypoint.length === 0 && command.length === 3 : command.length === 1
  return words[0] === '/bin/sh' && words[1] === '-c' && rest && (image === null || entrypoint.length === 2)
}

/** What an app has no other field for. */
export const writeParameters = (container: ContainerSpec, pod: PodTemplate): readonly JsonMap[] =>
  [
    ...(isLine(container) ? [] : (container.entrypoint ?? []).map(word => ['entrypoint', word] as const)),
    ...parametersOf(container, pod),
  ].map(([key, value]) => ({ key, value }))
