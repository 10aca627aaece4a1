/**
 * Plans the start of a host command: its program, environment, user and mounts. `checkRun` rejects what this machine
 * cannot provide.
 */
import { chown, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { downloadAll } from '../downloads.ts'
import type { PodDirectories } from '../host/pod-directories.ts'
import type { ContainerRun } from '../runtime.ts'
import type { HostAbilities } from './host-features.ts'
import { checkWrappers, signalNumberOf, withMounts, wrappersOf } from './launch.ts'
import { checkMounts, linkMounts, mountVariables, prepareMounts } from './mounts.ts'
import type { OwnNetwork } from './network-namespace.ts'
import type { ProcessRecord } from './record.ts'
import { socketArgs } from './sockets/listen-fds.ts'
import { commandOf, environmentOf, type HostEnvironment, resolveCommand, type Start } from './spawn.ts'
import { createStdinPipe } from './stdin-pipe.ts'
import { assertPossible } from './unsupported-fields.ts'
import { type FoundUser, findUser } from './user.ts'

export type Host = {
  readonly abilities: HostAbilities
  readonly environment: HostEnvironment
  readonly directories: PodDirectories
  /** The node's data directory. */
  readonly directory: string
}

const variablesOf = (run: ContainerRun, work: string, user: FoundUser | null, host: Host) => {
  // Tasks of Marathon and Chronos expect the path of their working folder, which only the runtime knows.
  const sandbox = 'MESOS_TASK_ID' in run.env ? { MESOS_SANDBOX: work } : {}
  const extra = { ...user?.variables, ...sandbox, ...mountVariables(run.mounts ?? [], work) }
  return environmentOf(run, host.environment, extra)
}

const workOf = (folder: string): string => join(folder, 'work')

/**
 * Throws E_COMMAND_INVALID, E_IMAGE_MISSING or E_RUNTIME_UNAVAILABLE. Returns a warning about settings that have no
 * effect here.
 */
export const checkRun = async (
  run: ContainerRun,
  folder: string,
  host: Host,
  own: OwnNetwork | null,
): Promise<string | undefined> => {
  const { spec, mounts = [] } = run
  const work = workOf(folder)
  if (spec.image === null) assertPossible(run, own)
  resolveCommand(run, variablesOf(run, work, null, host))
  const user = await findUser(run, host.abilities)
  await checkWrappers(run, user, host.abilities)
  socketArgs(run, host.abilities)
  if (spec.stopSignal !== undefined) signalNumberOf(spec.stopSignal)
  if (mounts.length > 0) await checkMounts(run, work, await host.abilities.canMount())
  await checkWorkingDir(run, work)
  const sized = mounts.find(({ source }) => source.type === 'empty' && (source.memoryBytes ?? 0) > 0)
  return sized === undefined
    ? undefined
    : `the size of ${sized.path} is not limited without a container engine`
}

const checkWorkingDir = async ({ spec, mounts = [] }: ContainerRun, work: string): Promise<void> => {
  if (spec.workingDir === undefined || mounts.length > 0) return
  const path = resolve(work, spec.workingDir)
  if (path === work || (await stat(path).catch(() => null))?.isDirectory() === true) return
  throw new Failure('E_COMMAND_INVALID', {
    message: `The container ${spec.name} cannot start in ${spec.workingDir}.`,
    why: `there is no directory ${path} on this node`,
    try: 'create it on the node, or remove the working directory setting',
  })
}

/**
 * Prepares the mount sources and returns the plan. The caller writes `record`, which creates the working directory,
 * then calls `populate`, and then spawns `start`.
 */
export const planRun = async (run: ContainerRun, folder: string, host: Host, own: OwnNetwork | null) => {
  const { abilities, directories } = host
  const work = workOf(folder)
  const user = await findUser(run, abilities)
  const environment = variablesOf(run, work, user, host)
  const command = [resolveCommand(run, environment), ...commandOf(run).slice(1)]
  const { stopSignal, workingDir } = run.spec
  const places = await prepareMounts(run, work, { directories, user })
  if (own !== null) places.push(own.resolver)
  const isApart = (places.length > 0 || user !== null) && (await abilities.canMount())
  const record = {
    ...(user === null ? {} : { user }),
    ...(workingDir === undefined ? {} : { workingFolder: resolve(work, workingDir) }),
    ...(stopSignal === undefined ? {} : { stopSignal: signalNumberOf(stopSignal) }),
    ...(places.length === 0 ? {} : { places }),
    ...(isApart ? { isApart: true as const } : {}),
    ...(run.spec.startsForEachConnection ? { hasConnections: true as const } : {}),
  } satisfies Partial<ProcessRecord>
  const hidden = user === null || user.uid === 0 ? null : ([host.directory, work] as const)
  const start: Omit<Start, 'sockets'> = {
    command: [...socketArgs(run, abilities), ...wrappersOf(run, user, abilities), ...command],
    environment,
    workingFolder: record.workingFolder ?? work,
    stopSignal: record.stopSignal,
    enclose: supervisor => [
      ...(own === null ? [] : [abilities.find('nsenter') ?? 'nsenter', `--net=${own.path}`, '--']),
      ...(isApart ? withMounts(places, supervisor, { abilities, hidden }) : supervisor),
    ],
    user,
    stdin: run.spec.stdin,
  }
  const populate = async (): Promise<void> => {
    if (user !== null) await chown(work, user.uid, user.gid)
    if (!isApart) await linkMounts(places)
    await downloadAll(work, run.spec.downloads, run.confinement)
    if (start.stdin !== undefined) await createStdinPipe(folder, abilities)
  }
  return { record, start, populate }
}
