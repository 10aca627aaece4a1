/** The user and groups that a command runs as, by the names that the machine knows. */
import { execFile } from 'node:child_process'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerRun } from '../runtime.ts'
import type { HostAbilities } from './host-features.ts'

export type RunUser = {
  readonly uid: number
  readonly gid: number
  /** Without `gid`. */
  readonly groups: readonly number[]
  /** Its programs may gain rights, as by sudo. */
  readonly mayGainRights?: true
}

/** With what its environment says about it. */
export type FoundUser = RunUser & { readonly variables: Readonly<Record<string, string>> }

const LOOK_UP_DEADLINE_MS = 10_000
/** The exit code of `getent` for a name that no database has. */
const UNKNOWN_NAME_CODE = 2
const ID_MAX = 2 ** 32 - 2

/**
 * Null: the node's own user. Throws E_COMMAND_INVALID for an unknown user, for root despite `runAsNonRoot`, and for another user than the node's
 * unless that is root.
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
  const further = await Promise.all(groups.map(group => lookUpGroup(group, abilities)))
  if (!abilities.isRoot) {
    const own = ownUser()
    if (found.uid === own.uid && found.gid === own.gid && further.every(gid => own.groups.includes(gid)))
      return null
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${name} cannot run as ${[user ?? 'the node’s user', ...groups].join(', ')}.`,
      why: 'this node runs commands on the host, and only root may run them as another user or group',
      try: 'start the node as root, or leave user and groups out',
    })
  }
  if (abilities.find('setpriv') === null)
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${name} cannot run as another user here.`,
      why: 'the program setpriv is not on this machine',
      try: 'install util-linux on the node',
    })
  const all = [...new Set([...found.groups, ...further])].filter(gid => gid !== found.gid)
  return {
    ...found,
    groups: all,
    ...(security?.allowPrivilegeEscalation === true ? { mayGainRights: true } : {}),
  }
}

/** The words before a command that make it run as that user. */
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

/** `app`, `1000`, `app:staff` or `1000:1000`. As in Docker, a named group takes the place of all that the user is in. */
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
  const groups = group === undefined && name !== '' ? await groupsOf(name, abilities) : []
  return { uid: Number(uid), gid, groups: groups.filter(other => other !== gid), variables }
}

const lookUpGroup = async (group: string, abilities: HostAbilities): Promise<number> => {
  if (isId(group)) return Number(group)
  const row = await lookUp('group', group, abilities)
  if (row === null) throw unknown('group', group)
  return Number(row[2])
}

const groupsOf = async (name: string, abilities: HostAbilities): Promise<readonly number[]> => {
  const text = await ask(abilities, 'id', ['-G', '--', name])
  return text.trim().split(/\s+/).filter(isId).map(Number)
}

const isId = (text: string): boolean => /^\d{1,10}$/.test(text) && Number(text) <= ID_MAX

const unknown = (kind: 'user' | 'group', name: string): Failure =>
  new Failure('E_COMMAND_INVALID', {
    message: `There is no ${kind} ${JSON.stringify(name)} on this node.`,
    try: `create it there, or give its number`,
  })

/** Also finds names that a directory service has. Null: there is none. */
const lookUp = async (
  database: 'passwd' | 'group',
  key: string,
  abilities: HostAbilities,
): Promise<readonly string[] | null> => {
  if (key === '' || key.startsWith('-')) return null
  const text = await ask(abilities, 'getent', [database, key], UNKNOWN_NAME_CODE)
  return text === '' ? null : (text.split('\n')[0] ?? '').split(':')
}

/** What the program prints; nothing when it ends with `emptyCode`. */
const ask = (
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
