/** Looks up what a container gets from outside its image: configs, pod info, volumes. What it lacks is named. */
import {
  type Config,
  type ConfigKind,
  type ContainerSpec,
  configOfPod,
  type EnvSource,
  type FileSource,
  type Mount,
  type State,
  type Trouble,
  volumeKey,
  volumeNameOf,
} from '../../../scheduler/index.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { MountedFile, RunMount, VolumeOptions } from '../../runtime/pod-sandbox.ts'
import { portVariables } from '../../runtime/port-variables.ts'
import type { ContainerRun } from '../../runtime/runtime.ts'
import { type RunSource, runOf } from './assignments.ts'
import { followsConfigs, liveConfigsOf } from './live-mounts.ts'
import type { PodHooks } from './pod-hooks.ts'
import { podInfoOf } from './pod-info.ts'
import { registryConfigsOf } from './registry-configs.ts'
import { startVariables } from './start-variables.ts'
import { expand, expandAll, type Variable, type Variables } from './variables.ts'

/** Reads the values of a config, by their keys; those of a secret too. */
export type ConfigReader = {
  open(config: Config & { readonly name: string }): Promise<ReadonlyMap<string, Uint8Array>>
}

/** `waits`: something is missing that may come. The reason names it, and never has a value. */
export type Assignment =
  | { readonly type: 'ready'; readonly run: ContainerRun }
  | { readonly type: 'waits'; readonly reason: string; readonly trouble?: Trouble }

export type Sources = {
  readonly state: () => State
  readonly configs: ConfigReader
  readonly podHooks: readonly PodHooks[]
}

const FILE_MODE = 0o444
const SECRET_FILE_MODE = 0o400

/** Each start looks anew. */
export const resolveRun = async (
  source: RunSource,
  spec: ContainerSpec,
  sources: Sources,
): Promise<Assignment> => {
  const { podHooks } = sources
  const state = sources.state()
  const hookMounts = podHooks.flatMap(hook => hook.mounts?.(source, spec, state) ?? [])
  const hookVariables = podHooks.map(hook => hook.variables?.(source, spec, state))
  const plain = runOf(source, spec)
  const run: ContainerRun = { ...plain, env: Object.assign({}, ...hookVariables, plain.env) }
  const lookUp = new LookUp(source, spec, sources)
  const found = await variablesFrom(spec.envFrom ?? [], lookUp)
  const mounts: RunMount[] = []
  for (const mount of spec.mounts ?? []) mounts.push(await mountOf(mount, lookUp))
  mounts.push(...hookMounts)
  const registryConfigs = await registryConfigsOf(source.pod.workload, spec, sources)
  for (const hook of podHooks) {
    const text = hook.findMissing?.(source, spec, sources.state()) ?? null
    if (text !== null) lookUp.missing.push({ text, trouble: { type: 'creation', text } })
  }
  const [missing] = lookUp.missing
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

/** What one mount shows now, or a sentence about what it lacks. */
export const resolveMount = async (
  source: RunSource,
  spec: ContainerSpec,
  mount: Mount,
  sources: Sources,
): Promise<RunMount | { readonly missing: string }> => {
  const lookUp = new LookUp(source, spec, sources)
  const resolved = await mountOf(mount, lookUp)
  const [missing] = lookUp.missing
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

/** As a container names it. */
type Reference = { readonly config: string; readonly kind?: ConfigKind; readonly optional?: true }

type Opened = { readonly isSecret: boolean; readonly values: ReadonlyMap<string, Uint8Array> }

class LookUp {
  /** Sentences about what has to come before the container can start. */
  readonly missing: { readonly text: string; readonly trouble?: Trouble }[] = []
  readonly source: RunSource
  readonly spec: ContainerSpec
  readonly #sources: Sources
  readonly #opened = new Map<string, Promise<Opened | null>>()

  constructor(source: RunSource, spec: ContainerSpec, sources: Sources) {
    this.source = source
    this.spec = spec
    this.#sources = sources
  }

  /** Null: it is missing, which is told unless it is optional. */
  async config(reference: Reference, isFile = false): Promise<Opened | null> {
    const { config: name, kind, optional } = reference
    const key = `${kind ?? ''}/${name}`
    const opening = this.#opened.get(key) ?? this.#open(reference)
    this.#opened.set(key, opening)
    const opened = await opening
    if (opened === null && optional !== true)
      this.#lacks(`there is no ${kind ?? 'config or secret'} "${name}"`, reference, { isFile })
    return opened
  }

  #lacks(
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
      this.#lacks(`${kindOf(isSecret)} "${reference.config}" has no key "${key}"`, reference, { isFile, key })
    return value ?? null
  }

  /** Of the mount that makes the volume. Most have none. */
  volumeOptions(name: string): { readonly options?: VolumeOptions } {
    const spec = this.#sources.state().objects.get(volumeKey(name))?.spec
    return spec?.type === 'volume' && spec.options !== undefined ? { options: spec.options } : {}
  }

  isLive(mount: Mount): boolean {
    return liveConfigsOf(mount).length > 0 && followsConfigs(this.#sources.state(), this.source.pod)
  }

  expanded(text: string): string {
    const known = startVariables(this.source)
    return expand(text, name => known.get(name) ?? null).value
  }

  podInfo(info: string): string {
    return podInfoOf(info, this.source, this.spec) ?? ''
  }
}

const kindOf = (isSecret: boolean): string => (isSecret ? 'the secret' : 'the config')

/** Later sources take precedence over earlier ones. */
const variablesFrom = async (sources: readonly EnvSource[], lookUp: LookUp): Promise<Variables> => {
  const variables = new Map<string, Variable>()
  for (const source of sources) {
    if ('podInfo' in source) {
      variables.set(source.name, { value: lookUp.podInfo(source.podInfo), isSecret: false })
      continue
    }
    const opened = await lookUp.config(source)
    if (opened === null) continue
    const { isSecret, values } = opened
    const set = (name: string, key: string, bytes: Uint8Array): void => {
      const value = Buffer.from(bytes).toString()
      if (value.includes('\0'))
        lookUp.missing.push({
          text: `"${key}" of ${kindOf(isSecret)} "${source.config}" is no text, so it can only be mounted as a file`,
        })
      variables.set(name, { value, isSecret })
    }
    if (source.name === undefined)
      for (const [key, bytes] of values) set(`${source.prefix ?? ''}${key}`, key, bytes)
    else {
      const key = source.key ?? source.name
      const bytes = lookUp.value(source, opened, key)
      if (bytes !== null) set(source.name, key, bytes)
    }
  }
  return variables
}

/** Values of secrets, and what is made from them, stay out of the spec that engines show. */
const withVariables = (
  run: ContainerRun,
  found: Variables,
  source: RunSource,
): Pick<ContainerRun, 'spec' | 'env' | 'secretEnv'> => {
  const { spec } = run
  const below: Variables = new Map([
    ...(spec.expandVariables ? startVariables(source) : []),
    ...Object.entries({ ...givenByRuntime(run), ...run.env }).map(
      ([name, value]) => [name, { value, isSecret: false }] as const,
    ),
    ...found,
  ])
  const own: Variables = spec.expandVariables
    ? expandAll(spec.env, below)
    : new Map(Object.entries(spec.env).map(([name, value]) => [name, { value, isSecret: false }]))
  const all: Variables = new Map([...below, ...own])
  const inserted = { length: 0 }
  const command = (words: readonly string[]): readonly string[] =>
    spec.expandVariables ? words.map(word => expandWord(word, all, spec.name, inserted)) : words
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
 * What runtimes add themselves, so that commands can name it. A command in the network of the machine listens on the port that was
 * reserved there.
 */
const givenByRuntime = (run: ContainerRun): Record<string, string> => ({
  ...portVariables(run.ports, ({ container, host }) =>
    (run.spec.image === null && !run.pod.hasOwnNetwork) || container === 0 ? host : container,
  ),
  TUTTI_ADDRESS: run.address,
})

const expandWord = (
  word: string,
  variables: Variables,
  container: string,
  inserted: { length: number },
): string => {
  const { value, isSecret } = expand(word, name => variables.get(name) ?? null, inserted)
  if (!isSecret) return value
  throw new Failure('E_COMMAND_INVALID', {
    message: `The command of ${container} has a secret in it.`,
    why: `"${word}" would show its value in the list of processes and in the description of the container`,
    try: `sh -c with the variable, as in sh -c 'exec serve --password="$PASSWORD"', or a file`,
  })
}

const mountOf = async (mount: Mount, lookUp: LookUp): Promise<RunMount> => {
  const { source, ...place } = mount
  const { pod } = lookUp.source
  if ('volume' in source) {
    const name = volumeNameOf(pod.workload, pod.slot, source)
    return { ...place, source: { type: 'volume', name, ...lookUp.volumeOptions(name) } }
  }
  if ('emptyDir' in source) {
    const { emptyDir: name, ...inMemory } = source
    return { ...place, source: { type: 'empty', name, ...inMemory } }
  }
  if ('hostPath' in source) {
    const { hostPath: path, create } = source
    return { ...place, source: { type: 'host', path, ...(create === undefined ? {} : { create }) } }
  }
  const live = lookUp.isLive(mount) ? ({ isLive: true } as const) : {}
  if ('projected' in source) {
    const files = new Map<string, MountedFile>()
    for (const one of source.projected)
      for (const file of await filesFrom(one, lookUp)) files.set(file.name, file)
    return { ...place, source: { type: 'files', files: [...files.values()], ...live } }
  }
  const user = 'config' in source ? source.user : undefined
  const files = await filesFrom(source, lookUp)
  return { ...place, source: { type: 'files', files, ...live, ...(user === undefined ? {} : { user }) } }
}

const filesFrom = async (source: FileSource, lookUp: LookUp): Promise<readonly MountedFile[]> =>
  'config' in source
    ? await configFiles(source, lookUp)
    : [
        ...Object.entries(source.podInfo).map(([name, info]) => [name, lookUp.podInfo(info)] as const),
        ...Object.entries(source.texts ?? {}).map(([name, text]) => [name, lookUp.expanded(text)] as const),
      ].map(([name, text]) => fileOf(name, Buffer.from(text), FILE_MODE))

const fileOf = (name: string, bytes: Uint8Array, mode: number): MountedFile => ({ name, bytes, mode })

const configFiles = async (
  source: Extract<Mount['source'], { readonly config: string }>,
  lookUp: LookUp,
): Promise<readonly MountedFile[]> => {
  const opened = await lookUp.config(source, true)
  if (opened === null) return []
  const mode = source.mode ?? (opened.isSecret ? SECRET_FILE_MODE : FILE_MODE)
  const names = source.keys ?? Object.fromEntries([...opened.values.keys()].map(key => [key, key]))
  return Object.entries(names).flatMap(([key, name]) => {
    const bytes = lookUp.value(source, opened, key, true)
    return bytes === null ? [] : [fileOf(name, bytes, mode)]
  })
}
