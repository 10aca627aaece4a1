/** The fields of a pod that only a container engine can carry out. A command of the host is refused for them, never run without. */
import { Failure } from '../../diagnostics/errors.ts'
import type { ContainerRun } from '../runtime.ts'
import type { OwnNetwork } from './network-namespace.ts'

const HOSTNAME_LENGTH_MAX = 63

/** What a network of its own gives a pod. */
const NETWORK_FIELDS: ReadonlySet<string> = new Set(['networks', 'ports.internal', 'ports.hostAddress'])

/** Throws E_COMMAND_INVALID and names the fields. */
export const assertPossible = (run: ContainerRun, own: OwnNetwork | null): void => {
  const fields = fieldsBeyond(run).filter(field => own === null || !NETWORK_FIELDS.has(field))
  if (fields.length === 0) return
  const isOne = fields.length === 1
  throw new Failure(
    'E_COMMAND_INVALID',
    {
      message: `The container ${run.spec.name} needs a container engine for ${fields.join(', ')}.`,
      why: 'it has no image, so it runs on the host with no container around it',
      try: `give it an image, or leave ${isOne ? 'the field' : 'these fields'} out`,
    },
    { facts: { fields: fields.join(' ') } },
  )
}

const fieldsBeyond = ({ spec, key, pod, address, mounts = [] }: ContainerRun): readonly string[] => {
  const { security = {}, dockerOptions = {} } = spec
  const { sandbox } = pod
  const asked: Readonly<Record<string, boolean>> = {
    tty: spec.tty === true,
    'security.privileged': security.privileged === true,
    'security.readOnlyRootFilesystem': security.readOnlyRootFilesystem === true,
    'security.capAdd': isFilled(security.capAdd),
    'security.capDrop': isFilled(security.capDrop),
    'security.devices': isFilled(security.devices),
    'security.profiles': isFilled(security.profiles),
    hostname: sandbox !== undefined && !isUsualHostname(sandbox.hostname, key.podName, pod.keepsContainers),
    hostAliases: isFilled(sandbox?.hostAliases),
    networks: (sandbox?.networks?.length ?? 0) > 0,
    dns: isFilled(sandbox?.dns),
    sysctls: isFilled(sandbox?.sysctls),
    'ports.internal': spec.ports.some(port => port.internal === true),
    'ports.hostAddress': spec.ports.some(({ hostAddress = address }) => hostAddress !== address),
    'mounts.options': mounts.some(({ source }) => source.type === 'empty' && isFilled(source.options)),
    'mounts.propagation': mounts.some(mount => mount.propagation === 'bidirectional'),
  }
  return [
    ...Object.keys(asked).filter(field => asked[field] === true),
    ...Object.entries(dockerOptions).flatMap(([option, value]) =>
      // No init stands between the node and a command.
      option === 'Init' && value === false ? [] : [`dockerOptions.${option}`],
    ),
  ]
}

const ID_BEGINNING = /^[0-9a-f]{12}$/

/** What a pod is called that asks for no name: as the pod, as far as host names allow, or as its container. */
const isUsualHostname = (hostname: string, podName: string, keepsContainers = false): boolean =>
  (keepsContainers && ID_BEGINNING.test(hostname)) ||
  hostname ===
    podName
      .replace(/^.*\//, '')
      .replace(/[^a-zA-Z0-9.-]/g, '-')
      .slice(-HOSTNAME_LENGTH_MAX)
      .replace(/^[.-]+/, '')

const isFilled = (value: object | undefined): boolean => value !== undefined && Object.keys(value).length > 0
