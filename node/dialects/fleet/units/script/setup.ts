/**
 * Generates the shell code for what systemd sets up before a service's commands run: directories, umask, output files
 * and the user (systemd.exec(5)). Pure.
 */
import { invalid } from '../../../../diagnostics/errors.ts'
import type { Section } from '../syntax/section.ts'
import { quote } from './shell.ts'

const BASES = {
  Runtime: '/run',
  State: '/var/lib',
  Cache: '/var/cache',
  Logs: '/var/log',
  Configuration: '/etc',
} as const
type DirectoryKind = keyof typeof BASES
export const DIRECTORY_KINDS = Object.keys(BASES) as readonly DirectoryKind[]

/** Returns each directory as its path segments below the base directory. Throws E_INVALID. */
const readDirectories = (service: Section, kind: DirectoryKind): readonly (readonly string[])[] =>
  service.words(`${kind}Directory`).map(path => {
    const names = path.split('/').filter(Boolean)
    if (
      path.startsWith('/') ||
      path.includes(':') ||
      names.length === 0 ||
      names.some(name => /^\.\.?$/.test(name))
    )
      throw invalid(`${kind}Directory must be a relative path without "..", "." or ":", got "${path}"`)
    return names
  })

export const directoryPathsOf = (service: Section, kind: DirectoryKind): readonly string[] =>
  readDirectories(service, kind).map(names => [BASES[kind], ...names].join('/'))

/** `RUNTIME_DIRECTORY`, `STATE_DIRECTORY` and the other directory variables. */
export const directoryVariablesOf = (service: Section): Readonly<Record<string, string>> =>
  Object.fromEntries(
    DIRECTORY_KINDS.map(kind => [
      `${kind.toUpperCase()}_DIRECTORY`,
      directoryPathsOf(service, kind).join(':'),
    ]).filter(([, paths]) => paths !== ''),
  )

/**
 * A shell function that creates a directory. Its arguments are the mode, the owner, the base, and the path segments.
 * The service's user may own the first directory, so symlinks below it are not followed. With an empty owner, an
 * existing directory is left unchanged.
 */
const MAKE_DIRECTORY = `tutti__directory() (
  mode=$1 owner=$2 isNew=
  umask 022
  cd "$3" || exit
  shift 3
  parent=
  for name; do
    [ -d "./$name" ] || { mkdir -p "./$name" && isNew=yes; } && cd -P "./$name" || exit
    [ -z "$parent" ] || [ "$PWD" = "$parent/$name" ] || { echo "$parent/$name is a link" >&2; exit 1; }
    parent=$PWD
  done
  [ -z "$owner" ] || [ "$(stat -c %u:%g .)" = "$owner" ] || chown -hR "$owner" . || exit
  [ -z "$owner$isNew" ] || chmod "$mode" .
)`

const readMode = (service: Section, name: string): string | null => {
  const text = service.text(name)
  if (text === null || /^0?[0-7]{1,4}$/.test(text)) return text
  throw invalid(`${name} must be octal digits such as 0750, got "${text}"`)
}

const formatDirectories = (service: Section, owner: string): readonly string[] => {
  const calls = DIRECTORY_KINDS.flatMap(kind =>
    readDirectories(service, kind).map(names => {
      const mode = readMode(service, `${kind}DirectoryMode`) ?? '0755'
      const words = [mode, kind === 'Configuration' ? "''" : owner, BASES[kind], ...names.map(quote)]
      return `tutti__directory ${words.join(' ')} || exit`
    }),
  )
  return calls.length === 0 ? [] : [MAKE_DIRECTORY, ...calls]
}

const OPERATORS = { file: '<>', append: '>>', truncate: '>' } as const
const FILE_STREAM = /^(file|append|truncate):(\/.*)$/s

export const hasOutputFile = (service: Section): boolean =>
  ['StandardOutput', 'StandardError'].some(name => FILE_STREAM.test(service.text(name) ?? ''))

/** As in systemd, stderr goes where stdout goes, unless the unit redirects it. */
const formatRedirections = (service: Section): readonly string[] => {
  const redirect = (descriptor: number, text: string | null): readonly string[] => {
    if (text === 'null') return [`${descriptor}>/dev/null`]
    const [, mode, path] = FILE_STREAM.exec(text ?? '') ?? []
    return path === undefined
      ? []
      : [`${descriptor}${OPERATORS[mode as keyof typeof OPERATORS]}${quote(path)}`]
  }
  const [outputText, errorText] = [service.text('StandardOutput'), service.text('StandardError')]
  const output = redirect(1, outputText)
  const followsOutput = errorText === null || errorText === 'inherit' || errorText === outputText
  const errors = followsOutput ? output.map(() => '2>&1') : redirect(2, errorText)
  return output.length + errors.length === 0 ? [] : [['exec', ...output, ...errors].join(' ')]
}

/**
 * Sets `tutti__uid`, `tutti__gid` and `tutti__groups`. An explicit group replaces the user's own groups, as for other
 * commands that run on a node.
 */
const formatUserLookup = (
  service: Section,
  environment: Readonly<Record<string, string>>,
): readonly string[] => {
  const user = quote(service.text('User') ?? '0')
  const group = service.text('Group')
  const supplementary = service.words('SupplementaryGroups').map(name => quote(`,${name}`))
  const gid = /^\d+$/.test(group ?? '') ? group : `$(getent group -- ${quote(group ?? '')} | cut -d: -f3)`
  const account = Object.entries({ USER: 1, LOGNAME: 1, HOME: 6 })
    .filter(([name]) => !Object.hasOwn(environment, name))
    .map(([name, field]) => `export ${name}="$(getent passwd "$tutti__uid" | cut -d: -f${field})"`)
  return [
    /^\d+$/.test(user) ? `tutti__uid=${user}` : `tutti__uid=$(id -u -- ${user}) || exit`,
    `tutti__gid=${group === null ? `$(id -g -- ${user})` : gid}`,
    `[ -n "$tutti__gid" ] || { echo 'the group of this unit does not exist' >&2; exit 1; }`,
    `tutti__groups=${group === null ? `$(id -G -- ${user} | tr ' ' ,)` : '$tutti__gid'}${supplementary.join('')}`,
    ...account,
    // The user must own the output files to open /dev/stdout.
    'for tutti__file in /proc/self/fd/1 /proc/self/fd/2; do [ ! -f $tutti__file ] || chown "$tutti__uid" $tutti__file; done',
  ]
}

/** Setup uses a fixed PATH, because the unit's own PATH may include directories that its user can write to. */
const SYSTEM_PATH = 'tutti__path=$PATH PATH=/usr/sbin:/usr/bin:/sbin:/bin'

/**
 * Runs the script in `$1` as the unit's user. If the daemon is not root, this succeeds only for the daemon's own user.
 */
const SWITCH_USER = `[ "$tutti__uid" != 0 ] && [ "$(id -u):$(id -g)" = "$tutti__uid:$tutti__gid" ] && PATH=$tutti__path && exec /bin/sh -c "$1"
tutti__setpriv=$(command -v setpriv) || { echo 'User= needs setpriv on the node' >&2; exit 127; }
PATH=$tutti__path
exec "$tutti__setpriv" --reuid="$tutti__uid" --regid="$tutti__gid" --groups="$tutti__groups" --no-new-privs -- /bin/sh -c "$1"`

type Setup = {
  readonly lines: readonly string[]
  /** Whether the lines start as the daemon's user, and finish by running the script in `$1` as the unit's user. */
  readonly switchesUser: boolean
  readonly makesDirectories: boolean
}

/** `environment` has the variables that the unit sets itself. Throws E_INVALID. */
export const formatSetup = (service: Section, environment: Readonly<Record<string, string>>): Setup => {
  const variables = Object.entries(directoryVariablesOf(service))
  const makesDirectories = variables.length > 0
  const hasUser = service.text('User') !== null || service.text('Group') !== null
  const switchesUser = hasUser && (makesDirectories || hasOutputFile(service))
  const umask = readMode(service, 'UMask')
  const lines = [
    ...(makesDirectories || switchesUser ? [SYSTEM_PATH] : []),
    ...(switchesUser ? formatUserLookup(service, environment) : []),
    ...formatDirectories(service, switchesUser ? '"$tutti__uid:$tutti__gid"' : '"$(id -u):$(id -g)"'),
    ...variables
      .filter(([name]) => !Object.hasOwn(environment, name))
      .map(([name, paths]) => `export ${name}=${quote(paths)}`),
    ...(umask === null ? [] : [`umask ${umask} || exit`]),
    ...formatRedirections(service),
    ...(switchesUser ? [SWITCH_USER] : makesDirectories ? ['PATH=$tutti__path'] : []),
  ]
  return { lines, switchesUser, makesDirectories }
}
