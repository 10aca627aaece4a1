/**
 * Resolves what a container needs besides its image: configs, secrets, pod info and volumes. Reports the first
 * dependency that is missing.
 */

import {
  type Config,
  type ConfigKind,
  type ContainerSpec,
  configOfPod,
  type EnvSource,
  type FileSource,
  type Mount,
  type State,
  type WaitReason,
} from '../../../scheduler/index.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { MountedFile, RunMount } from '../../runtime/pod-sandbox.ts'
import { portVariables } from '../../runtime/port-variables.ts'
import type { ContainerRun } from '../../runtime/runtime.ts'
import { buildRun, type RunSource } from './assignments.ts'
import { followsConfigs, liveConfigsOf } from './live-mounts.ts'
import type { PodHooks } from './pod-hooks.ts'
import { readPodInfo } from './pod-info.ts'
import { readRegistryConfigs } from './registry-configs.ts'
import { startVariables } from './start-variables.ts'
import { expand, expandAll, type Variable, type Variables } from './variables.ts'
import { resolveVolume } from './volume-source.ts'

/** Reads the values of a config or secret, by key. */
export type ConfigReader = {
  open(config: Config & { readonly name: string }): Promise<ReadonlyMap<string, Uint8Array>>
}

/**
 * `waits` means that a dependency is missing and may still appear. The reason names the dependency and never contains a
 * value. `trouble` is the structured waiting reason.
 */
export type Assignment =
  | { readonly type: 'ready'; readonly run: ContainerRun }
  | { readonly type: 'waits'; readonly reason: string; readonly trouble?: WaitReason }

export type Sources = {
  readonly state: () => State
  readonly configs: ConfigReader
  readonly podHooks: readonly PodHooks[]
}

const FILE_MODE = 0o444
const SECRET_FILE_MODE = 0o400

/** Builds the complete run request. Called before every start, so that each run gets current values. */
export const resolveRun = async (
  source: RunSource,
  spec: ContainerSpec,
  sources: Sources,
): Promise<Assignment> => {
  const { podHooks } = sources
  const state = sources.state()
  const hookMounts = podHooks.flatMap(hook => hook.mounts?.(source, spec, state) ?? [])
  const hookVariables = podHooks.map(hook => hook.variables?.(source, spec, state))
  const plain = buildRun(source, spec)
  const run: ContainerRun = { ...plain, env: Object.assign({}, ...hookVariables, plain.env) }
  const resolver = new Resolver(source, spec, sources)
  const found = await resolveEnv(spec.envFrom ?? [], resolver)
  const mounts: RunMount[] = []
  for (const mount of spec.mounts ?? []) mounts.push(await buildMount(mount, resolver))
  mounts.push(...hookMounts)
  const registryConfigs = await readRegistryConfigs(source.pod.workload, spec, sources)
  for (const hook of podHooks) {
    const text = hook.findMissing?.(source, spec, sources.state()) ?? null
    if (text !== null) resolver.missing.push({ text, trouble: { type: 'creation', text } })
  }
  const [missing] = resolver.missing
  if (missing !== undefined) {
    const { text, trouble } = missing
    return { type: 'waits', reason: `waits: ${text}`, ...(trouble === undefined ? {} : { trouble }) }
  }
  return {
    type: 'ready',
    run: {
      ...run,
      ...withVariables(run, found, source),
      ...(mounts.length === 0 ? {} : { mounts }),
      ...(registryConfigs.length === 0 ? {} : { registryConfigs }),
      ...confinementOf(source, spec, sources.state()),
    },
  }
}

/** Resolves the current content of one mount, or returns a message about what is missing. */
export const resolveMount = async (
  source: RunSource,
  spec: ContainerSpec,
  mount: Mount,
  sources: Sources,
): Promise<RunMount | { readonly missing: string }> => {
  const resolver = new Resolver(source, spec, sources)
  const resolved = await buildMount(mount, resolver)
  const [missing] = resolver.missing
  return missing === undefined ? resolved : { missing: missing.text }
}

const confinementOf = (
  { template }: RunSource,
  { downloads }: ContainerSpec,
  { cluster }: State,
): Pick<ContainerRun, 'confinement'> => {
  if (downloads === undefined || template.mayReachNode) return {}
  const network = cluster?.network
  return { confinement: { clusterRanges: network === undefined ? [] : [network.pods, network.services] } }
}

/** A config or secret as a container's spec references it. */
type Reference = { readonly config: string; readonly kind?: ConfigKind; readonly optional?: true }

type Opened = { readonly isSecret: boolean; readonly values: ReadonlyMap<string, Uint8Array> }

class Resolver {
  /** The missing dependencies that block the container's start. */
  readonly missing: { readonly text: string; readonly trouble?: WaitReason }[] = []
  readonly source: RunSource
  readonly spec: ContainerSpec
  readonly #sources: Sources
  readonly #opened = new Map<string, Promise<Opened | null>>()

  constructor(source: RunSource, spec: ContainerSpec, sources: Sources) {
    this.source = source
    this.spec = spec
    this.#sources = sources
  }

  /** Returns null if the config does not exist, and records it as missing unless it is optional. */
  async config(reference: Reference, isFile = false): Promise<Opened | null> {
    const { config: name, kind, optional } = reference
    const key = `${kind ?? ''}/${name}`
    const opening = this.#opened.get(key) ?? this.#open(reference)
    this.#opened.set(key, opening)
    const opened = await opening
    if (opened === null && optional !== true)
      this.#addMissing(`there is no ${kind ?? 'config or secret'} "${name}"`, reference, { isFile })
    return opened
  }

  #addMissing(
    text: string,
    { config, kind }: Reference,
    { isFile, ...key }: { readonly isFile: boolean; readonly key?: string },
  ): void {
    const named = kind === undefined ? {} : { kind }
    const trouble = { type: 'config', config, ...named, ...key, ...(isFile ? { isFile } : {}) } as const
    this.missing.push({ text, trouble })
  }

  async #open(reference: Reference): Promise<Opened | null> {
    const { config: name } = reference
    const spec = configOfPod(this.#sources.state(), this.source.pod.workload, reference)?.spec
    if (spec === undefined) return null
    const isSecret = spec.secret === true
    try {
      return { isSecret, values: await this.#sources.configs.open(spec) }
    } catch (thrown) {
      this.missing.push({ text: `${kindOf(isSecret)} "${name}" cannot be read: ${messageOf(thrown)}` })
      return { isSecret, values: new Map() }
    }
  }

  value(reference: Reference, { isSecret, values }: Opened, key: string, isFile = false): Uint8Array | null {
    const value = values.get(key)
    if (value === undefined && reference.optional !== true)
      this.#addMissing(`${kindOf(isSecret)} "${reference.config}" has no key "${key}"`, reference, {
        isFile,
        key,
      })
    return value ?? null
  }

  async volume(mounted: Extract<Mount['source'], { readonly volume: string }>): Promise<RunMount['source']> {
    const { state, configs } = this.#sources
    const { source, missing: text } = await resolveVolume(state(), this.source.pod, mounted, configs)
    if (text !== undefined) this.missing.push({ text, trouble: { type: 'creation', text } })
    return source
  }

  isLive(mount: Mount): boolean {
    return liveConfigsOf(mount).length > 0 && followsConfigs(this.#sources.state(), this.source.pod)
  }

  expanded(text: string): string {
    const known = startVariables(this.source)
    return expand(text, name => known.get(name) ?? null).value
  }

  podInfo(info: string): string {
    return readPodInfo(info, this.source, this.spec) ?? ''
  }
}

const kindOf = (isSecret: boolean): string => (isSecret ? 'the secret' : 'the config')

/** Later sources take precedence over earlier ones. */
const resolveEnv = async (sources: readonly EnvSource[], resolver: Resolver): Promise<Variables> => {
  const variables = new Map<string, Variable>()
  for (const source of sources) {
    if ('podInfo' in source) {
      variables.set(source.name, { value: resolver.podInfo(source.podInfo), isSecret: false })
      continue
    }
    const opened = await resolver.config(source)
    if (opened === null) continue
    const { isSecret, values } = opened
    const set = (name: string, key: string, bytes: Uint8Array): void => {
      const value = Buffer.from(bytes).toString()
      if (value.includes('\0'))
        resolver.missing.push({
          text: `"${key}" of ${kindOf(isSecret)} "${source.config}" is binary, so it can only be mounted as a file`,
        })
      variables.set(name, { value, isSecret })
    }
    if (source.name === undefined)
      for (const [key, bytes] of values) set(`${source.prefix ?? ''}${key}`, key, bytes)
    else {
      const key = source.key ?? source.name
      const bytes = resolver.value(source, opened, key)
      if (bytes !== null) set(source.name, key, bytes)
    }
  }
  return variables
}

/**
 * Applies the environment variables to the run. Secret values, and values derived from them, go to `secretEnv` and stay
 * out of the spec that engines display.
 */
const withVariables = (
  run: ContainerRun,
  found: Variables,
  source: RunSource,
): Pick<ContainerRun, 'spec' | 'env' | 'secretEnv'> => {
  const { spec } = run
  const inherited: Variables = new Map([
    ...(spec.expandVariables ? startVariables(source) : []),
    ...Object.entries({ ...runtimeVariables(run), ...run.env }).map(
      ([name, value]) => [name, { value, isSecret: false }] as const,
    ),
    ...found,
  ])
  const own: Variables = spec.expandVariables
    ? expandAll(spec.env, inherited)
    : new Map(Object.entries(spec.env).map(([name, value]) => [name, { value, isSecret: false }]))
  const all: Variables = new Map([...inherited, ...own])
  const inserted = { length: 0 }
  const command = (args: readonly string[]): readonly string[] =>
    spec.expandVariables ? args.map(arg => expandArg(arg, all, spec.name, inserted)) : args
  const secrets = [...new Map([...found, ...own])].filter(([, { isSecret }]) => isSecret)
  return {
    spec: {
      ...spec,
      env: plainOf(own),
      command: command(spec.command),
      ...(spec.entrypoint === undefined ? {} : { entrypoint: command(spec.entrypoint) }),
    },
    env: { ...run.env, ...plainOf(found) },
    ...(secrets.length === 0
      ? {}
      : { secretEnv: Object.fromEntries(secrets.map(([name, { value }]) => [name, value])) }),
  }
}

const plainOf = (variables: Variables): Record<string, string> =>
  Object.fromEntries(
    [...variables].flatMap(([name, { value, isSecret }]) => (isSecret ? [] : [[name, value]])),
  )

/**
 * The variables that runtimes add themselves, so that commands can reference them. A host process on the host network
 * listens on its reserved host port.
 */
const runtimeVariables = (run: ContainerRun): Record<string, string> => ({
  ...portVariables(run.ports, ({ container, host }) =>
    (run.spec.image === null && !run.pod.hasOwnNetwork) || container === 0 ? host : container,
  ),
  TUTTI_ADDRESS: run.address,
})

const expandArg = (
  arg: string,
  variables: Variables,
  container: string,
  inserted: { length: number },
): string => {
  const { value, isSecret } = expand(arg, name => variables.get(name) ?? null, inserted)
  if (!isSecret) return value
  throw new Failure('E_COMMAND_INVALID', {
    message: `The command of ${container} contains a secret.`,
    why: `"${arg}" would expose its value in the process list and in the container's description`,
    try: `sh -c with the variable, as in sh -c 'exec serve --password="$PASSWORD"', or a file`,
  })
}

const buildMount = async (mount: Mount, resolver: Resolver): Promise<RunMount> => {
  const { source, ...target } = mount
  if ('volume' in source) return { ...target, source: await resolver.volume(source) }
  if ('emptyDir' in source) {
    const { emptyDir: name, ...inMemory } = source
    return { ...target, source: { type: 'empty', name, ...inMemory } }
  }
  if ('hostPath' in source) {
    const { hostPath: path, create } = source
    return { ...target, source: { type: 'host', path, ...(create === undefined ? {} : { create }) } }
  }
  const live = resolver.isLive(mount) ? ({ isLive: true } as const) : {}
  if ('projected' in source) {
    const files = new Map<string, MountedFile>()
    for (const one of source.projected)
      for (const file of await filesFrom(one, resolver)) files.set(file.name, file)
    return { ...target, source: { type: 'files', files: [...files.values()], ...live } }
  }
  const user = 'config' in source ? source.user : undefined
  const files = await filesFrom(source, resolver)
  return { ...target, source: { type: 'files', files, ...live, ...(user === undefined ? {} : { user }) } }
}

const filesFrom = async (source: FileSource, resolver: Resolver): Promise<readonly MountedFile[]> =>
  'config' in source
    ? await configFiles(source, resolver)
    : [
        ...Object.entries(source.podInfo).map(([name, info]) => [name, resolver.podInfo(info)] as const),
        ...Object.entries(source.texts ?? {}).map(([name, text]) => [name, resolver.expanded(text)] as const),
      ].map(([name, text]) => ({ name, bytes: Buffer.from(text), mode: FILE_MODE }))

const configFiles = async (
  source: Extract<Mount['source'], { readonly config: string }>,
  resolver: Resolver,
): Promise<readonly MountedFile[]> => {
  const opened = await resolver.config(source, true)
  if (opened === null) return []
  const mode = source.mode ?? (opened.isSecret ? SECRET_FILE_MODE : FILE_MODE)
  const names = source.keys ?? Object.fromEntries([...opened.values.keys()].map(key => [key, key]))
  return Object.entries(names).flatMap(([key, name]) => {
    const bytes = resolver.value(source, opened, key, true)
    return bytes === null ? [] : [{ name, bytes, mode }]
  })
}
