/**
 * The pod fields that require a container engine. A host command that sets one is rejected, never run with the field
 * ignored.
 */
import { Failure } from '../../diagnostics/errors.ts'
import type { ContainerRun } from '../runtime.ts'
import type { OwnNetwork } from './network-namespace.ts'

const HOSTNAME_LENGTH_MAX = 63

/** The fields that are supported if the pod has its own network namespace. */
const NETWORK_FIELDS: ReadonlySet<string> = new Set(['networks', 'ports.internal', 'ports.hostAddress'])

/** Throws E_COMMAND_INVALID with the names of the unsupported fields. */
export const assertPossible = (run: ContainerRun, own: OwnNetwork | null): void => {
  const fields = listUnsupported(run).filter(field => own === null || !NETWORK_FIELDS.has(field))
  if (fields.length === 0) return
  const isOne = fields.length === 1
  throw new Failure(
    'E_COMMAND_INVALID',
    {
      message: `The container ${run.spec.name} needs a container engine for ${fields.join(', ')}.`,
      why: 'it has no image, so it runs on the host with no container around it',
      try: `give it an image, or remove ${isOne ? 'the field' : 'these fields'}`,
    },
    { facts: { fields: fields.join(' ') } },
  )
}

const listUnsupported = ({ spec, key, pod, address, mounts = [] }: ContainerRun): readonly string[] => {
  const { security = {}, dockerOptions = {} } = spec
  const { sandbox } = pod
  const isSet: Readonly<Record<string, boolean>> = {
    tty: spec.tty === true,
    'security.privileged': security.privileged === true,
    'security.readOnlyRootFilesystem': security.readOnlyRootFilesystem === true,
    'security.capAdd': isFilled(security.capAdd),
    'security.capDrop': isFilled(security.capDrop),
    'security.devices': isFilled(security.devices),
    'security.profiles': isFilled(security.profiles),
    hostname: sandbox !== undefined && !isDefaultHostname(sandbox.hostname, key.podName, pod.keepsContainers),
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
    ...Object.keys(isSet).filter(field => isSet[field] === true),
    ...Object.entries(dockerOptions).flatMap(([option, value]) =>
      // `Init: false` is supported, because host commands run without an init anyway.
      option === 'Init' && value === false ? [] : [`dockerOptions.${option}`],
    ),
  ]
}

const SHORT_ID = /^[0-9a-f]{12}$/

/**
 * Whether the hostname is a default: the pod's name, sanitized as a hostname, or the short ID of a kept (Docker-style)
 * container.
 */
const isDefaultHostname = (hostname: string, podName: string, keepsContainers = false): boolean =>
  (keepsContainers && SHORT_ID.test(hostname)) ||
  hostname ===
    podName
      .replace(/^.*\//, '')
      .replace(/[^a-zA-Z0-9.-]/g, '-')
      .slice(-HOSTNAME_LENGTH_MAX)
      .replace(/^[.-]+/, '')

const isFilled = (value: object | undefined): boolean => value !== undefined && Object.keys(value).length > 0
