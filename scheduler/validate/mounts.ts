/** Validates a container's mounts and environment sources. */

import type { ContainerSpec } from '../model/container.ts'
import type { EnvSource, Mount, MountSource } from '../model/mount.ts'
import { isPodInfo, POD_INFO } from '../model/pod-info.ts'
import { isNamespace } from '../names/namespace.ts'
import { isNfsExport } from '../rules/workloads/shared-storage.ts'
import { checkAbsolutePath, checkReference, checkRelativePath, ENV_KEY } from './formats.ts'
import { checkNumber, type Report, Seen } from './report.ts'

const ENV_PREFIX = /^[A-Za-z0-9_.-]*$/
const MOUNTS_MAX = 200
const SOURCES_MAX = 1_000
const DIRECTORY = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,252}$/
const OWNER = /^\d{1,10}(?::\d{1,10})?$/
const TMPFS_OPTION = /^(?:noexec|nosuid|nodev|mode=[0-7]{1,5}|[ug]id=\d{1,10})$/

export const isTmpfsOption = (option: string): boolean => TMPFS_OPTION.test(option)

export const checkFiles = (report: Report, path: string, container: ContainerSpec): void => {
  const { mounts = [], envFrom = [], registryCredentials = [] } = container
  if (mounts.length > MOUNTS_MAX) report(`${path}.mounts`, `a container has at most ${MOUNTS_MAX} mounts`)
  const paths = new Seen()
  for (const [number, mount] of mounts.entries()) {
    const at = `${path}.mounts[${number}]`
    checkMount(report, at, container, mount)
    if (!paths.add(mount.path.replace(/(?<!\/)\/+$/, '').replace(/\/{2,}/g, '/')))
      report(`${at}.path`, `something else is mounted at ${mount.path} already`)
  }
  if (envFrom.length > SOURCES_MAX)
    report(`${path}.envFrom`, `a container has at most ${SOURCES_MAX} sources of variables`)
  for (const [number, source] of envFrom.entries()) checkSource(report, `${path}.envFrom[${number}]`, source)
  for (const [number, name] of registryCredentials.entries())
    checkReference(report, `${path}.registryCredentials[${number}]`, name)
}

const checkMount = (
  report: Report,
  path: string,
  { image }: ContainerSpec,
  { source, ...mount }: Mount,
): void => {
  // A host command may have a relative mount path, which is resolved against its own working directory.
  if (image === null && !mount.path.startsWith('/')) checkRelativePath(report, `${path}.path`, mount.path)
  else checkAbsolutePath(report, `${path}.path`, mount.path)
  if (/^\/+$/.test(mount.path)) report(`${path}.path`, 'nothing can be mounted at / itself')
  if (mount.subPath !== undefined) checkRelativePath(report, `${path}.subPath`, mount.subPath)
  if (mount.propagation !== undefined && !('hostPath' in source))
    report(`${path}.propagation`, 'only mounts of a hostPath can be passed on')
  checkMountSource(report, `${path}.source`, source)
}

const checkMountSource = (report: Report, path: string, source: MountSource): void => {
  if ('volume' in source) {
    checkReference(report, `${path}.volume`, source.volume)
    if (source.nfs !== undefined && (!isNfsExport(source.nfs) || source.perSlot))
      report(`${path}.nfs`, 'must be an export such as server:/path, without perSlot')
    if (source.namespace !== undefined && !isNamespace(source.namespace))
      report(`${path}.namespace`, `"${source.namespace}" is not a valid namespace`)
  } else if ('hostPath' in source) checkAbsolutePath(report, `${path}.hostPath`, source.hostPath)
  else if ('emptyDir' in source) {
    if (!DIRECTORY.test(source.emptyDir))
      report(
        `${path}.emptyDir`,
        `"${source.emptyDir}" is not a valid name: it has up to 253 letters, digits and _ . -`,
      )
    if (source.memoryBytes !== undefined)
      checkNumber(report, `${path}.memoryBytes`, source.memoryBytes, 0, Number.MAX_SAFE_INTEGER)
    else if (source.options !== undefined) report(`${path}.options`, 'only a directory in memory has options')
    for (const option of source.options ?? [])
      if (!isTmpfsOption(option))
        report(
          `${path}.options`,
          `"${option}" is none of noexec, nosuid, nodev, mode=700, uid=1000, gid=1000`,
        )
  } else if ('config' in source) {
    checkReference(report, `${path}.config`, source.config)
    for (const file of Object.values(source.keys ?? {})) checkRelativePath(report, `${path}.keys`, file)
    if (
      source.mode !== undefined &&
      !(Number.isInteger(source.mode) && source.mode >= 0 && source.mode <= 0o777)
    )
      report(`${path}.mode`, 'must be a file mode from 0 to 0o777')
    if (source.user !== undefined && !OWNER.test(source.user))
      report(`${path}.user`, `"${source.user}" is not a valid owner: write numbers, as in 1000:1000`)
  } else if ('projected' in source) {
    if (source.projected.length > SOURCES_MAX) report(path, `at most ${SOURCES_MAX} sources`)
    for (const [number, one] of source.projected.entries())
      checkMountSource(report, `${path}.projected[${number}]`, one)
  } else
    for (const [file, info] of Object.entries(source.podInfo)) {
      checkRelativePath(report, `${path}.podInfo`, file)
      checkPodInfo(report, `${path}.podInfo`, info)
    }
}

const checkSource = (report: Report, path: string, source: EnvSource): void => {
  if (source.name !== undefined && !ENV_KEY.test(source.name))
    report(`${path}.name`, `"${source.name}" is not a valid name for an environment variable`)
  if ('podInfo' in source) return checkPodInfo(report, `${path}.podInfo`, source.podInfo)
  checkReference(report, `${path}.config`, source.config)
  if (source.name === undefined && source.key !== undefined)
    report(`${path}.key`, 'a single key needs the name of its variable')
  if (source.prefix !== undefined && (source.name !== undefined || !ENV_PREFIX.test(source.prefix)))
    report(`${path}.prefix`, 'a prefix has letters, digits and _ . -, and stands before all keys of a config')
}

const checkPodInfo = (report: Report, path: string, info: string): void => {
  if (!isPodInfo(info)) report(path, `there is no "${info}"; there are: ${POD_INFO.join(', ')}`)
}
