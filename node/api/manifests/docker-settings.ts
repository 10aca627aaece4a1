/**
 * The Docker `parameters` of Mesos, Marathon and Chronos documents: `docker run` flags as a list of `{ key, value }`.
 * Pure.
 */
import type { ContainerSpec, PodTemplate } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import {
  ALL_FLAGS,
  type DockerFlag,
  type DockerSettings,
  type HostAccess,
  parseDockerFlags,
  writeBasicFlags,
  writeExtendedFlags,
} from './docker-parameters.ts'
import type { DocumentReader } from './document-reader.ts'
import type { JsonMap } from './json.ts'
import { isShellForm } from './shell-form.ts'

const ALIASES = new Map([
  ['network', 'net'],
  ['dns-opt', 'dns-option'],
])

/** `path` is the location of the parameters in the document, for error messages. Throws E_INVALID. */
export const readDockerSettings = (
  docker: DocumentReader,
  path: string,
  access: HostAccess,
): DockerSettings => {
  const flags = docker.maps('parameters').map((parameter): DockerFlag => {
    const [name, value] = [parameter.text('key'), parameter.text('value', '')]
    const key = ALIASES.get(name) ?? name
    if (ALL_FLAGS.includes(key)) return [key, value]
    throw invalid({
      message: `${path} has "${key.slice(0, 100)}", which is not supported`,
      why: `the supported parameters are ${ALL_FLAGS.join(', ')}`,
      try: 'one of these, or a workload file (tutti help workload-file)',
    })
  })
  return parseDockerFlags(flags, access)
}

/** Writes, as parameters, the settings for which a document has no dedicated field. */
export const writeDockerSettings = (container: ContainerSpec, pod: PodTemplate): readonly JsonMap[] =>
  [
    ...(isShellForm(container)
      ? []
      : (container.entrypoint ?? []).map(word => ['entrypoint', word] as const)),
    ...writeBasicFlags(container, pod),
    ...writeExtendedFlags(container, pod),
  ].map(([key, value]) => ({ key, value }))
