/** What `docker run` can say about one container, by the names of its flags. For documents that have such flags inside. Pure. */
import type { ContainerSpec, Mount, PodTemplate } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { parseDevice, parseMount, parseUlimit } from './docker-flags.ts'

export type DockerParts = {
  readonly env: Record<string, string>
  readonly mounts: Mount[]
  readonly ulimits: Record<string, readonly [soft: number, hard: number]>
  readonly capAdd: string[]
  readonly capDrop: string[]
  readonly devices: NonNullable<NonNullable<ContainerSpec['security']>['devices']>[number][]
  readonly profiles: string[]
  readonly groups: string[]
  readonly hosts: Record<string, string>
  workingDir?: string
  user?: string
  hostname?: string
  readonly entrypoint: string[]
}

export const noParts = (): DockerParts => ({
  env: {},
  mounts: [],
  ulimits: {},
  capAdd: [],
  capDrop: [],
  devices: [],
  profiles: [],
  groups: [],
  hosts: {},
  entrypoint: [],
})

const pairOf = (text: string, sign: string): readonly [string, string] => {
  const at = text.indexOf(sign)
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)]
}

const READERS: Readonly<Record<string, (value: string, parts: DockerParts) => void>> = {
  env: (value, { env }) => {
    const [name, text] = pairOf(value, '=')
    env[name] = text
  },
  volume(value, { mounts }) {
    const parsed = parseMount(value)
    if (!parsed.ok) throw invalid(`the parameter volume ${parsed.message}`)
    const { path, hostPath, volume, readOnly, propagation, emptyDir = 'data' } = parsed.value
    const source =
      hostPath === undefined
        ? volume === undefined
          ? { emptyDir }
          : { volume }
        : ({ hostPath, create: 'directory' } as const)
    mounts.push({
      path,
      source,
      ...(readOnly ? { readOnly } : {}),
      ...(propagation === undefined ? {} : { propagation }),
    })
  },
  ulimit(value, { ulimits }) {
    const [name, text] = pairOf(value, '=')
    const parsed = parseUlimit(text)
    if (!parsed.ok) throw invalid(`the parameter ulimit ${parsed.message}`)
    ulimits[name] = parsed.value
  },
  device(value, { devices }) {
    const parsed = parseDevice(value)
    if (!parsed.ok) throw invalid(`the parameter device ${parsed.message}`)
    devices.push(parsed.value)
  },
  'cap-add': (value, { capAdd }) => void capAdd.push(value),
  'cap-drop': (value, { capDrop }) => void capDrop.push(value),
  'security-opt': (value, { profiles }) => void profiles.push(value),
  'group-add': (value, { groups }) => void groups.push(value),
  'add-host': (value, { hosts }) => {
    const [name, address] = pairOf(value, ':')
    hosts[name] = address
  },
  workdir: (value, parts) => void Object.assign(parts, { workingDir: value }),
  user: (value, parts) => void Object.assign(parts, { user: value }),
  hostname: (value, parts) => void Object.assign(parts, { hostname: value }),
  // More than one word, which Docker's flag cannot take, is a parameter for each.
  entrypoint: (value, { entrypoint }) => void entrypoint.push(value),
  // Tutti has labels, output and names of its own.
  label: () => undefined,
  name: () => undefined,
  'log-driver': () => undefined,
  'log-opt': () => undefined,
}

export const DOCKER_PARAMETERS: readonly string[] = Object.keys(READERS)

/** False: there is no such parameter. Throws E_INVALID for a wrong value. */
export const readParameter = (parts: DockerParts, key: string, value: string): boolean => {
  const read = Object.hasOwn(READERS, key) ? READERS[key] : undefined
  read?.(value, parts)
  return read !== undefined
}

/** Without variables, mounts, the user and an entrypoint. */
export const parametersOf = (
  { workingDir, groups = [], ulimits = {}, security = {} }: ContainerSpec,
  { hostname, hostAliases = {} }: PodTemplate,
): readonly (readonly [key: string, value: string])[] => {
  const { capAdd = [], capDrop = [], profiles = [], devices = [] } = security
  return [
    ...(workingDir === undefined ? [] : ([['workdir', workingDir]] as const)),
    ...(hostname === undefined ? [] : ([['hostname', hostname]] as const)),
    ...groups.map(group => ['group-add', group] as const),
    ...capAdd.map(name => ['cap-add', name] as const),
    ...capDrop.map(name => ['cap-drop', name] as const),
    ...profiles.map(profile => ['security-opt', profile] as const),
    ...devices.map(
      ({ hostPath, path, permissions }) => ['device', `${hostPath}:${path}:${permissions}`] as const,
    ),
    ...Object.entries(ulimits).map(([name, limits]) => ['ulimit', `${name}=${limits.join(':')}`] as const),
    ...Object.entries(hostAliases).map(([name, to]) => ['add-host', `${name}:${to}`] as const),
  ]
}
