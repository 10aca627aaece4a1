/**
 * Translates `securityContext`: a container's user, groups and privileges. Container settings override pod settings.
 * Pure.
 */
import type { ContainerSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty, omitUnset } from '../../../../../api/manifests/json.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'

type Security = Pick<ContainerSpec, 'user' | 'groups' | 'security'>

const UNCONFINED = { type: 'Unconfined' }
const SELINUX = ['user', 'role', 'type', 'level'] as const

/** `pod` is the pod's `securityContext`, and `own` is the container's. */
export const readSecurity = (pod: DocumentReader, own: DocumentReader): Security => {
  const from = (name: string): DocumentReader => (own.has(name) ? own : pod)
  const [uid, gid] = ['runAsUser', 'runAsGroup'].map(name => from(name).value(name))
  const groups = [
    ...numbersOf(pod, 'supplementalGroups'),
    ...(pod.has('fsGroup') ? [pod.number('fsGroup')] : []),
  ]
  const capabilities = own.map('capabilities')
  const profiles = [
    ...labelsOf(from('seLinuxOptions').map('seLinuxOptions')),
    ...profileOf('seccomp', from('seccompProfile').map('seccompProfile')),
    ...profileOf('apparmor', from('appArmorProfile').map('appArmorProfile')),
  ]
  return omitUnset({
    user: uid === undefined && gid === undefined ? null : userOf(uid ?? '', gid),
    groups: [...new Set(groups)].map(String),
    security: omitUnset({
      privileged: own.flag('privileged'),
      allowPrivilegeEscalation: allowsEscalation(own),
      readOnlyRootFilesystem: own.flag('readOnlyRootFilesystem'),
      // An explicit user other than root needs no check on the node.
      runAsNonRoot: from('runAsNonRoot').flag('runAsNonRoot') && !(Number(uid) > 0),
      capAdd: capabilities.texts('add'),
      capDrop: capabilities.texts('drop'),
      profiles,
    }),
  })
}

/**
 * Defaults to true. For a privileged container, which already has all privileges, it is recorded only if explicitly
 * true.
 */
const allowsEscalation = (own: DocumentReader): boolean => {
  const requested = own.value('allowPrivilegeEscalation')
  return own.flag('privileged') ? requested === true : requested !== false
}

const userOf = (uid: unknown, gid: unknown): string => (gid === undefined ? String(uid) : `${uid}:${gid}`)

const numbersOf = (fields: DocumentReader, name: string): readonly number[] => {
  const value = fields.value(name)
  return Array.isArray(value) ? value.map(Number) : []
}

const labelsOf = (options: DocumentReader): readonly string[] =>
  SELINUX.flatMap(name => {
    const value = options.text(name, '')
    return value === '' ? [] : [`label=${name}:${value}`]
  })

/** `RuntimeDefault` needs no option, because the container engine applies its default profile automatically. */
const profileOf = (kind: 'seccomp' | 'apparmor', profile: DocumentReader): readonly string[] => {
  const type = profile.text('type', 'RuntimeDefault')
  if (type === 'RuntimeDefault') return []
  if (type === 'Unconfined') return [`${kind}=unconfined`]
  if (kind === 'apparmor') return [`apparmor=${profile.text('localhostProfile', '')}`]
  throw new Failure('E_INVALID', {
    message: 'seccompProfile.type "Localhost" is not supported',
    why: 'Tutti nodes store no seccomp profiles',
    try: 'RuntimeDefault, or tutti apply with the profile in security.profiles',
  })
}

const parseId = (text: string | undefined): number | null =>
  text && /^\d+$/.test(text) ? Number(text) : null

/** Renders a container's `securityContext`. Omits a non-numeric user such as `app`, which Kubernetes cannot express. */
export const writeSecurity = ({ user = '', security = {} }: ContainerSpec): JsonMap => {
  const { capAdd = [], capDrop = [], profiles = [] } = security
  const [uid, gid] = user.split(':')
  const valueAfter = (start: string): string | undefined =>
    profiles.find(profile => profile.startsWith(start))?.slice(start.length)
  const apparmor = valueAfter('apparmor=')
  const ownProfile = omitEmpty({ type: 'Localhost', localhostProfile: apparmor })
  return omitEmpty({
    capabilities: omitEmpty({ add: capAdd, drop: capDrop }),
    privileged: security.privileged,
    seLinuxOptions: omitEmpty(Object.fromEntries(SELINUX.map(name => [name, valueAfter(`label=${name}:`)]))),
    runAsUser: parseId(uid),
    runAsGroup: parseId(gid),
    readOnlyRootFilesystem: security.readOnlyRootFilesystem,
    runAsNonRoot: security.runAsNonRoot,
    allowPrivilegeEscalation: security.privileged
      ? security.allowPrivilegeEscalation
      : security.allowPrivilegeEscalation
        ? null
        : false,
    seccompProfile: valueAfter('seccomp=') === 'unconfined' ? UNCONFINED : null,
    appArmorProfile: apparmor === undefined ? null : apparmor === 'unconfined' ? UNCONFINED : ownProfile,
  })
}

/** Renders the pod's `securityContext`: the numeric supplemental groups of all its containers. */
export const writePodSecurity = (containers: readonly ContainerSpec[]): JsonMap =>
  omitEmpty({
    supplementalGroups: [...new Set(containers.flatMap(({ groups = [] }) => groups))].flatMap(
      group => parseId(group) ?? [],
    ),
  })
