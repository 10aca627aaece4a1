/**
 * Translates a container's privileges. Docker's defaults grant more than Tutti's: raw sockets, creating device nodes,
 * and privilege escalation through setuid programs. A document that does not mention these privileges therefore
 * requests them. Pure.
 */
import type { Security } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { omitUnset } from '../../../../api/manifests/json.ts'

/** Capabilities that Docker grants by default and Tutti does not. */
const DOCKER_CAPS = ['MKNOD', 'NET_RAW']
const NO_NEW_PRIVILEGES = 'no-new-privileges'

/** Normalizes a capability name: `CAP_NET_RAW` and `net_raw` are the same. */
const capability = (name: string): string => name.toUpperCase().replace(/^CAP_/, '')

/** Returns Docker's extra default capabilities that the client neither adds nor drops. */
const implicitCaps = (lists: readonly string[]): readonly string[] =>
  lists.includes('ALL') ? [] : DOCKER_CAPS.filter(name => !lists.includes(name))

export const readSecurity = (host: DocumentReader): Security => {
  const [added = [], dropped = []] = ['CapAdd', 'CapDrop'].map(name => host.texts(name).map(capability))
  const options = host.texts('SecurityOpt')
  const isPrivileged = host.flag('Privileged')
  const mayEscalate = !options.some(option => /^no-new-privileges(?:[:=]true)?$/.test(option))
  return omitUnset({
    privileged: isPrivileged && (true as const),
    allowPrivilegeEscalation: !isPrivileged && mayEscalate && (true as const),
    readOnlyRootFilesystem: host.flag('ReadonlyRootfs') && (true as const),
    capAdd: isPrivileged ? added : [...implicitCaps([...added, ...dropped]), ...added],
    capDrop:
      isPrivileged || dropped.includes('ALL') ? dropped : dropped.filter(name => !DOCKER_CAPS.includes(name)),
    devices: host.maps('Devices').map(device => {
      const hostPath = device.text('PathOnHost', '')
      return {
        hostPath,
        path: device.text('PathInContainer', '') || hostPath,
        permissions: device.text('CgroupPermissions', '') || 'rwm',
      }
    }),
    profiles: options.filter(option => !option.startsWith(NO_NEW_PRIVILEGES)),
  }) as Security
}

export const writeSecurity = (security: Security = {}) => {
  const { capAdd = [], capDrop = [], devices = [], profiles = [], privileged = false } = security
  const isExplicit = privileged || capAdd.includes('ALL') || capDrop.includes('ALL')
  const defaults = isExplicit ? [] : DOCKER_CAPS
  const mayEscalate = privileged || security.allowPrivilegeEscalation === true
  return omitUnset({
    Privileged: privileged,
    ReadonlyRootfs: security.readOnlyRootFilesystem,
    CapAdd: capAdd.filter(name => !defaults.includes(name)),
    CapDrop: [...capDrop, ...defaults.filter(name => !capAdd.includes(name) && !capDrop.includes(name))],
    SecurityOpt: [...profiles, ...(mayEscalate ? [] : [NO_NEW_PRIVILEGES])],
    Devices: devices.map(({ hostPath, path, permissions }) => ({
      PathOnHost: hostPath,
      ...(path === hostPath ? {} : { PathInContainer: path }),
      ...(permissions === 'rwm' ? {} : { CgroupPermissions: permissions }),
    })),
  })
}
