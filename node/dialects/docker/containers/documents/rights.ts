/**
 * What a container may do. An engine gives containers more rights than Tutti: raw sockets, device nodes, and setuid programs that work. So
 * a document without a word about them asks for these. Pure.
 */
import type { Security } from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { omitUnset } from '../../../../api/manifests/json.ts'

/** Those that an engine gives and Tutti does not. */
const USUAL = ['MKNOD', 'NET_RAW']
const NO_NEW_RIGHTS = 'no-new-privileges'

/** `CAP_NET_RAW` and `net_raw` name the same right. */
const capability = (name: string): string => name.toUpperCase().replace(/^CAP_/, '')

/** Of those that an engine gives, the ones that the lists say nothing of. */
const unsaid = (lists: readonly string[]): readonly string[] =>
  lists.includes('ALL') ? [] : USUAL.filter(name => !lists.includes(name))

export const readRights = (host: DocumentReader): Security => {
  const [added = [], dropped = []] = ['CapAdd', 'CapDrop'].map(name => host.texts(name).map(capability))
  const options = host.texts('SecurityOpt')
  const isPrivileged = host.flag('Privileged')
  const mayGain = !options.some(option => /^no-new-privileges(?:[:=]true)?$/.test(option))
  return omitUnset({
    privileged: isPrivileged && (true as const),
    allowPrivilegeEscalation: !isPrivileged && mayGain && (true as const),
    readOnlyRootFilesystem: host.flag('ReadonlyRootfs') && (true as const),
    capAdd: isPrivileged ? added : [...unsaid([...added, ...dropped]), ...added],
    capDrop:
      isPrivileged || dropped.includes('ALL') ? dropped : dropped.filter(name => !USUAL.includes(name)),
    devices: host.maps('Devices').map(device => {
      const hostPath = device.text('PathOnHost', '')
      return {
        hostPath,
        path: device.text('PathInContainer', '') || hostPath,
        permissions: device.text('CgroupPermissions', '') || 'rwm',
      }
    }),
    profiles: options.filter(option => !option.startsWith(NO_NEW_RIGHTS)),
  }) as Security
}

export const writeRights = (security: Security = {}) => {
  const { capAdd = [], capDrop = [], devices = [], profiles = [], privileged = false } = security
  const isSaid = privileged || capAdd.includes('ALL') || capDrop.includes('ALL')
  const usual = isSaid ? [] : USUAL
  const mayGain = privileged || security.allowPrivilegeEscalation === true
  return omitUnset({
    Privileged: privileged,
    ReadonlyRootfs: security.readOnlyRootFilesystem,
    CapAdd: capAdd.filter(name => !usual.includes(name)),
    CapDrop: [...capDrop, ...usual.filter(name => !capAdd.includes(name) && !capDrop.includes(name))],
    SecurityOpt: [...profiles, ...(mayGain ? [] : [NO_NEW_RIGHTS])],
    Devices: devices.map(({ hostPath, path, permissions }) => ({
      PathOnHost: hostPath,
      ...(path === hostPath ? {} : { PathInContainer: path }),
      ...(permissions === 'rwm' ? {} : { CgroupPermissions: permissions }),
    })),
  })
}
