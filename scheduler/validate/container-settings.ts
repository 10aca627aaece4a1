/** Validates a container's optional settings: user, limits, signals, downloads, hooks and additional health checks. */
import type { ContainerSpec, Hook } from '../model/container.ts'
import { checkAbsolutePath, checkRelativePath, isAddress } from './formats.ts'
import { checkHealth, checkHealthSettings, checkTcpPort, PATH_LENGTH_MAX } from './health.ts'
import { checkFiles } from './mounts.ts'
import { checkNumber, type Report } from './report.ts'
import { checkSecurity } from './security.ts'
import { checkSockets } from './sockets.ts'

/** Matches `user`, `user:group` or `:gid`. The last form keeps the image's user, and sets only the group. */
const USER = /^(?:[^\s:\p{C}]{1,255}(?::[^\s:\p{C}]{1,255})?|:\d{1,10})$/u
const GROUP = /^[^\s:\p{C}]{1,255}$/u
const GROUPS_MAX = 100
const DIGEST = /^sha256:[0-9a-f]{64}$/
const SLEEP_MS_MAX = 24 * 3_600_000
const SIGNALS =
  'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS'
const DOWNLOADS_MAX = 100
const EXTRA_CHECKS_MAX = 16
const CHECK_NAME = /^[a-z][a-z0-9-]{0,62}$/
const SIGNAL = new RegExp(
  `^SIG(?:${SIGNALS.replaceAll(' ', '|')}|RTMIN(?:\\+(?:\\d|1[0-5]))?|RTMAX(?:-(?:\\d|1[0-4]))?)$`,
)
/** The ulimit names, which are the same in Docker and systemd. */
const ULIMITS =
  'core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack'.split(' ')

export const checkContainerSettings = (report: Report, path: string, container: ContainerSpec): void => {
  const { workingDir, user, groups = [], stopSignal, imageDigest, image } = container
  if (workingDir !== undefined) checkAbsolutePath(report, `${path}.workingDir`, workingDir)
  if (user !== undefined && !USER.test(user))
    report(
      `${path}.user`,
      `"${user}" is not a valid user: write a name or number, and after a colon the group`,
    )
  if (groups.length > GROUPS_MAX) report(`${path}.groups`, `a container has at most ${GROUPS_MAX} groups`)
  for (const [number, group] of groups.entries())
    if (!GROUP.test(group))
      report(`${path}.groups[${number}]`, `"${group}" is not a valid name or number of a group`)
  if (stopSignal !== undefined && !SIGNAL.test(stopSignal))
    report(`${path}.stopSignal`, `"${stopSignal}" is not a valid signal: write it as SIGTERM`)
  if (imageDigest !== undefined && (image === null || !DIGEST.test(imageDigest)))
    report(`${path}.imageDigest`, 'must be sha256: and 64 hexadecimal digits, of an image')
  checkLimits(report, path, container)
  checkPortSettings(report, path, container)
  checkSockets(report, path, container)
  checkProbes(report, path, container)
  checkHook(report, `${path}.hooks.postStart`, container, container.hooks?.postStart)
  checkHook(report, `${path}.hooks.preStop`, container, container.hooks?.preStop)
  checkFiles(report, path, container)
  checkDownloads(report, path, container)
  checkSecurity(report, path, container)
}

const checkDownloads = (report: Report, path: string, { downloads = [] }: ContainerSpec): void => {
  if (downloads.length > DOWNLOADS_MAX)
    report(`${path}.downloads`, `a container has at most ${DOWNLOADS_MAX} downloads`)
  for (const [number, { url, name }] of downloads.entries()) {
    const at = `${path}.downloads[${number}]`
    if (!/^(?:https?:\/\/|file:\/\/\/)[^\s/]/.test(url) || !URL.canParse(url))
      report(
        `${at}.url`,
        `must be an address that begins with http:// or https://, or with file:///, got "${url}"`,
      )
    if (name !== undefined) checkRelativePath(report, `${at}.name`, name)
  }
}

const checkLimits = (
  report: Report,
  path: string,
  { limits = {}, resources, ulimits = {} }: ContainerSpec,
): void => {
  for (const key of ['cpuMillis', 'memoryBytes'] as const) {
    const limit = limits[key]
    if (limit === undefined) continue
    checkNumber(report, `${path}.limits.${key}`, limit, 0, Number.MAX_SAFE_INTEGER)
    if (limit > 0 && limit < resources[key])
      report(`${path}.limits.${key}`, `must not be less than the ${resources[key]} that it reserves`)
  }
  for (const [name, [soft, hard]] of Object.entries(ulimits)) {
    if (!ULIMITS.includes(name))
      report(`${path}.ulimits`, `"${name}" is not a valid ulimit; these are: ${ULIMITS.join(', ')}`)
    checkNumber(report, `${path}.ulimits.${name}[0]`, soft, -1, Number.MAX_SAFE_INTEGER)
    checkNumber(report, `${path}.ulimits.${name}[1]`, hard, -1, Number.MAX_SAFE_INTEGER)
    if (hard !== -1 && (soft === -1 || soft > hard))
      report(`${path}.ulimits.${name}`, `the soft limit must not be above the hard one of ${hard}`)
  }
}

const checkPortSettings = (report: Report, path: string, { ports }: ContainerSpec): void => {
  for (const [number, { internal, host, container, hostAddress }] of ports.entries()) {
    const at = `${path}.ports[${number}]`
    if (internal && (host !== null || hostAddress !== undefined))
      report(`${at}.internal`, 'an internal port is on no port or address of the node')
    if (internal && container === 0)
      report(
        `${at}.container`,
        'an internal port needs a number: the scheduler chooses only ports of the node',
      )
    if (hostAddress !== undefined && !isAddress(hostAddress))
      report(`${at}.hostAddress`, `"${hostAddress}" is not a valid IP address`)
  }
}

/**
 * Validates the health checks. An init container exits before the pod runs, so it may have neither health checks nor
 * lifecycle hooks.
 */
const checkProbes = (report: Report, path: string, container: ContainerSpec): void => {
  const { health, readiness, startup, hooks, role, extraHealth } = container
  const extra = Object.entries(extraHealth ?? {})
  if (extra.length > EXTRA_CHECKS_MAX || extra.some(([name]) => !CHECK_NAME.test(name)))
    report(`${path}.extraHealth`, `has at most ${EXTRA_CHECKS_MAX} checks, with names of a-z, 0-9 and -`)
  if (health) checkHealthSettings(report, `${path}.health`, health)
  for (const [name, check] of [
    ...Object.entries({ readiness, startup }),
    ...extra.map(([key, each]) => [`extraHealth.${key}`, each] as const),
  ]) {
    if (!check) continue
    checkHealth(report, `${path}.${name}`, check, container)
    checkHealthSettings(report, `${path}.${name}`, check)
  }
  if (role !== 'init') return
  for (const [name, value] of Object.entries({ health, extraHealth, readiness, startup, hooks }))
    if (value) report(`${path}.${name}`, 'an init container has neither health checks nor hooks')
}

const checkHook = (report: Report, path: string, container: ContainerSpec, hook: Hook | undefined): void => {
  if (hook === undefined) return
  if ('sleepMs' in hook) checkNumber(report, `${path}.sleepMs`, hook.sleepMs, 0, SLEEP_MS_MAX)
  else if ('command' in hook) {
    if (!hook.command[0]) report(`${path}.command`, 'a hook needs a command')
  } else {
    if (!hook.path.startsWith('/') || hook.path.length > PATH_LENGTH_MAX)
      report(`${path}.path`, `a path starts with / and has at most ${PATH_LENGTH_MAX} characters`)
    checkTcpPort(report, `${path}.port`, hook.port, container)
  }
}
