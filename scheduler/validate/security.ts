/** Validates a container's capabilities, devices, security profiles and Docker-only options. */
import type { ContainerSpec } from '../model/container.ts'
import { DOCKER_OPTIONS } from '../model/docker-options.ts'
import type { Device } from '../model/security.ts'
import { checkAbsolutePath } from './formats.ts'
import { type Report, Seen } from './report.ts'

const CAPABILITIES = new Set(
  (
    'ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID ' +
    'IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON ' +
    'SETFCAP SETGID SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT SYS_CHROOT SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE ' +
    'SYS_TIME SYS_TTY_CONFIG WAKE_ALARM'
  ).split(' '),
)
const PERMISSIONS = /^(?!.*(.).*\1)[rwm]{1,3}$/
/** The syntax of Docker's `--security-opt`. A seccomp profile may be a whole JSON document. */
const PROFILE =
  /^(?:no-new-privileges(?:[:=](?:true|false))?|systempaths=unconfined|writable-cgroups(?:=(?:true|false))?|(?:seccomp|apparmor|label)[:=][^\0]+)$/
const PROFILE_LENGTH_MAX = 256 * 1024
const DEVICES_MAX = 200

export const checkSecurity = (report: Report, path: string, container: ContainerSpec): void => {
  const { capAdd = [], capDrop = [], devices = [], profiles = [] } = container.security ?? {}
  for (const [list, names] of Object.entries({ capAdd, capDrop }))
    for (const [number, name] of names.entries())
      if (!CAPABILITIES.has(name.toUpperCase().replace(/^CAP_/, '')))
        report(
          `${path}.security.${list}[${number}]`,
          `"${name}" is not a valid capability, such as NET_ADMIN`,
        )
  checkDevices(report, `${path}.security.devices`, devices)
  for (const [number, profile] of profiles.entries())
    if (!PROFILE.test(profile) || profile.length > PROFILE_LENGTH_MAX)
      report(
        `${path}.security.profiles[${number}]`,
        'must be one of seccomp=…, apparmor=…, label=…, no-new-privileges, systempaths=unconfined, writable-cgroups',
      )
  checkDockerOptions(report, `${path}.dockerOptions`, container)
}

const checkDevices = (report: Report, path: string, devices: readonly Device[]): void => {
  if (devices.length > DEVICES_MAX) report(path, `a container has at most ${DEVICES_MAX} devices`)
  const paths = new Seen()
  for (const [number, device] of devices.entries()) {
    checkAbsolutePath(report, `${path}[${number}].hostPath`, device.hostPath)
    checkAbsolutePath(report, `${path}[${number}].path`, device.path)
    if (!PERMISSIONS.test(device.permissions))
      report(`${path}[${number}].permissions`, `"${device.permissions}" must be letters of rwm, each once`)
    if (!paths.add(device.path)) report(`${path}[${number}].path`, `another device is at ${device.path}`)
  }
}

const checkDockerOptions = (
  report: Report,
  path: string,
  { dockerOptions = {}, image }: ContainerSpec,
): void => {
  const names = Object.keys(dockerOptions)
  if (names.length > 0 && image === null) report(path, 'only a container with an image has options of Docker')
  for (const name of names) {
    if (!Object.hasOwn(DOCKER_OPTIONS, name))
      report(path, `"${name}" is none of ${Object.keys(DOCKER_OPTIONS).join(', ')}`)
    else if (kindOf(dockerOptions[name]) !== DOCKER_OPTIONS[name as keyof typeof DOCKER_OPTIONS])
      report(`${path}.${name}`, `must be a ${DOCKER_OPTIONS[name as keyof typeof DOCKER_OPTIONS]}`)
  }
}

const kindOf = (value: unknown): string => {
  if (Array.isArray(value)) return 'list'
  if (typeof value === 'number' || typeof value === 'string' || typeof value === 'boolean')
    return typeof value
  return value === null ? 'null' : 'record'
}
