/** Resolves the user and groups that a host command runs as, with the host's user database. */
import { execFile } from 'node:child_process'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerRun } from '../runtime.ts'
import type { HostAbilities } from './host-features.ts'

export type RunUser = {
  readonly uid: number
  readonly gid: number
  /** The supplementary groups, excluding `gid`. */
  readonly groups: readonly number[]
  /** Allows privilege escalation, for example through sudo. This name is stored in `run.json`. */
  readonly mayGainRights?: true
}

/** A user with its environment variables: HOME, USER and LOGNAME. */
export type FoundUser = RunUser & { readonly variables: Readonly<Record<string, string>> }

const LOOK_UP_DEADLINE_MS = 10_000
/** The exit code of `getent` for an unknown name. */
const UNKNOWN_NAME_CODE = 2
const ID_MAX = 2 ** 32 - 2

/**
 * Returns null if the command runs as the daemon's user. Throws E_COMMAND_INVALID for an unknown user, for root despite
 * `runAsNonRoot`, and for a different user if the daemon is not root.
 */
export const findUser = async (
  run: Pick<ContainerRun, 'spec'>,
  abilities: HostAbilities,
): Promise<FoundUser | null> => {
  const { name, security } = run.spec
  const found = await resolveUser(run, abilities)
  if (security?.runAsNonRoot !== true || (found ?? ownUser()).uid !== 0) return found
  throw new Failure('E_COMMAND_INVALID', {
    message: `The container ${name} has runAsNonRoot and would run as root.`,
    try: 'set its user',
  })
}

const resolveUser = async (
  { spec: { name, user, groups = [], security } }: Pick<ContainerRun, 'spec'>,
  abilities: HostAbilities,
): Promise<FoundUser | null> => {
  if (user === undefined && groups.length === 0) return null
  const found =
    user === undefined ? ownUser() : await lookUpUser(user.replace(/^:/, `${ownUser().uid}:`), abilities)
  const extra = await Promise.all(groups.map(group => lookUpGroup(group, abilities)))
  if (!abilities.isRoot) {
    const own = ownUser()
    if (found.uid === own.uid && found.gid === own.gid && extra.every(gid => own.groups.includes(gid)))
      return null
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${name} cannot run as ${[user ?? 'the node’s user', ...groups].join(', ')}.`,
      why: 'this node runs commands on the host, and only root may run them as another user or group',
      try: 'start the node as root, or remove user and groups',
    })
  }
  if (abilities.find('setpriv') === null)
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${name} cannot run as another user here.`,
      why: 'the program setpriv is not on this machine',
      try: 'install util-linux on the node',
    })
  const all = [...new Set([...found.groups, ...extra])].filter(gid => gid !== found.gid)
  return {
    ...found,
    groups: all,
    ...(security?.allowPrivilegeEscalation === true ? { mayGainRights: true } : {}),
  }
}

/** The `setpriv` arguments that run a command as this user. */
export const asUser = (
  { uid, gid, groups, mayGainRights }: RunUser,
  abilities: HostAbilities,
): readonly string[] => [
  abilities.find('setpriv') ?? 'setpriv',
  `--reuid=${uid}`,
  `--regid=${gid}`,
  groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`,
  ...(mayGainRights === true ? [] : ['--no-new-privs']),
  '--',
]

const ownUser = (): FoundUser => ({
  uid: process.getuid?.() ?? 0,
  gid: process.getgid?.() ?? 0,
  groups: process.getgroups?.() ?? [],
  variables: {},
})

/**
 * Accepts `app`, `1000`, `app:staff` or `1000:1000`. As in Docker, an explicit group replaces all of the user's groups.
 */
export const lookUpUser = async (text: string, abilities: HostAbilities): Promise<FoundUser> => {
  const [user = '', group] = text.split(':')
  const row = await lookUp('passwd', user, abilities)
  const [name = '', , uid = user, ownGroup, , home] = row ?? []
  if (row === null && !isId(user)) throw unknown('user', user)
  if (ownGroup === undefined && group === undefined)
    throw new Failure('E_COMMAND_INVALID', {
      message: `The group of user ${user} is not known.`,
      why: 'no user of this machine has that number',
      try: `name the group, too: ${user}:${user}`,
    })
  const variables = row === null || home === undefined ? {} : { HOME: home, USER: name, LOGNAME: name }
  const gid = group === undefined ? Number(ownGroup) : await lookUpGroup(group, abilities)
  const groups = group === undefined && name !== '' ? await listGroups(name, abilities) : []
  return { uid: Number(uid), gid, groups: groups.filter(other => other !== gid), variables }
}

const lookUpGroup = async (group: string, abilities: HostAbilities): Promise<number> => {
  if (isId(group)) return Number(group)
  const row = await lookUp('group', group, abilities)
  if (row === null) throw unknown('group', group)
  return Number(row[2])
}

const listGroups = async (name: string, abilities: HostAbilities): Promise<readonly number[]> => {
  const text = await runTool(abilities, 'id', ['-G', '--', name])
  return text.trim().split(/\s+/).filter(isId).map(Number)
}

const isId = (text: string): boolean => /^\d{1,10}$/.test(text) && Number(text) <= ID_MAX

const unknown = (kind: 'user' | 'group', name: string): Failure =>
  new Failure('E_COMMAND_INVALID', {
    message: `There is no ${kind} ${JSON.stringify(name)} on this node.`,
    try: `create it there, or give its number`,
  })

/** Uses `getent`, which also covers directory services such as LDAP. Returns null if there is no entry. */
const lookUp = async (
  database: 'passwd' | 'group',
  key: string,
  abilities: HostAbilities,
): Promise<readonly string[] | null> => {
  if (key === '' || key.startsWith('-')) return null
  const text = await runTool(abilities, 'getent', [database, key], UNKNOWN_NAME_CODE)
  return text === '' ? null : (text.split('\n')[0] ?? '').split(':')
}

/** Returns the program's output, or an empty string if it exits with `emptyCode`. */
const runTool = (
  abilities: HostAbilities,
  program: string,
  args: readonly string[],
  emptyCode?: number,
): Promise<string> =>
  new Promise((done, failed) => {
    const options = { timeout: LOOK_UP_DEADLINE_MS, env: { PATH: abilities.toolPath, LC_ALL: 'C' } }
    execFile(abilities.find(program) ?? program, args, options, (error, stdout) => {
      if (error === null) return done(stdout)
      if (error.code === emptyCode) return done('')
      const text = { message: 'The users of this machine cannot be looked up.', why: messageOf(error) }
      failed(new Failure('E_RUNTIME_UNAVAILABLE', text, { cause: error }))
    })
  })
