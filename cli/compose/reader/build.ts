/** The part `build` of a service: how its image is made from a folder. */
import type { ImageBuild, NamedContext } from '../../images/build.ts'
import type { SecretSource } from '../../images/secrets.ts'
import { isTree, type Notes, type Tree, TreeReader } from './values.ts'

/** Another machine would have to fetch it. */
export const isRemote = (context: string): boolean => /^(\w+:\/\/|git@|github\.com\/)/.test(context)

/** They only make builds faster, or describe them. */
const STORED = ['cache_from', 'cache_to', 'provenance', 'sbom', 'isolation', 'ulimits']
const REFUSED: Readonly<Record<string, string>> = {
  ssh: 'is not supported: give the build a secret, such as a token',
  entitlements: 'is not supported',
  privileged: 'is not supported',
}

type BuildScope = {
  readonly project: string
  /** Of the secrets at the top of the file. Null: the cluster has it. */
  readonly sources: ReadonlyMap<string, SecretSource | null>
}

/** `name`: of the image, without a tag. Null: the image is not built. */
export const buildOf = (
  service: string,
  { build, image }: Tree,
  { project, sources }: BuildScope,
  notes: Notes,
): ImageBuild | null => {
  if (build === undefined || build === null) return null
  const path = ['services', service, 'build']
  if (!isTree(build)) {
    notes.refuse(path, 'must be a folder, or a map with a context')
    return null
  }
  const reader = new TreeReader(build, path, notes)
  for (const field of STORED) reader.value(field)
  for (const [field, why] of Object.entries(REFUSED))
    if (reader.value(field) !== null) reader.refuse(field, why)
  const folder = reader.text('context') ?? '.'
  if (isRemote(folder))
    reader.refuse('context', 'must be a folder of this machine: clone the repository first')
  const platforms = reader.texts('platforms')
  const read: ImageBuild = {
    name: typeof image === 'string' ? image : builtName(project, service),
    isNamed: typeof image === 'string',
    folder,
    dockerfile: reader.text('dockerfile'),
    inline: reader.text('dockerfile_inline'),
    args: withValues(reader.pairs('args')),
    secrets: secretsOf(reader, sources),
    target: reader.text('target'),
    labels: withValues(reader.pairs('labels')),
    network: reader.text('network'),
    hosts: Object.entries(reader.pairs('extra_hosts', /[=:]/)).map(([host, address]) => `${host}:${address}`),
    shmBytes: reader.bytes('shm_size'),
    // As one text, for it is part of the digest.
    platform: platforms.length === 0 ? null : platforms.join(),
    tags: reader.texts('tags'),
    isFresh: reader.flag('no_cache') === true,
    pulls: reader.flag('pull') === true,
    pushes: false,
    contexts: readContexts(reader, project),
  }
  reader.end()
  return read
}

const readContexts = (reader: TreeReader, project: string): ReadonlyMap<string, NamedContext> => {
  const contexts = new Map<string, NamedContext>()
  for (const [name, value] of Object.entries(reader.pairs('additional_contexts'))) {
    const [, scheme, rest = ''] = /^(service:|docker-image:\/\/)(\S+)$/.exec(value ?? '') ?? []
    if (scheme === undefined)
      reader.refuse(
        'additional_contexts',
        `takes service:NAME and docker-image://IMAGE, but no folder or URL as for "${name}": move the files into the context`,
      )
    else contexts.set(name, scheme === 'service:' ? { build: `${project}/${rest}` } : { image: rest })
  }
  return contexts
}

/** `npm`, or `{source: npm, target: token}` where the Dockerfile has another name for it. */
const secretsOf = (reader: TreeReader, sources: BuildScope['sources']): ReadonlyMap<string, SecretSource> => {
  const secrets = new Map<string, SecretSource>()
  for (const item of [reader.value('secrets') ?? []].flat()) {
    const { source, target = source } = isTree(item) ? item : { source: item }
    const found = sources.get(String(source))
    if (found === undefined)
      reader.refuse('secrets', `names "${source}", which is not among the secrets of the file`)
    else if (found === null)
      reader.refuse(
        'secrets',
        `names "${source}", a secret of the cluster: a build takes those with a file or variable`,
      )
    else secrets.set(String(target), found)
  }
  return secrets
}

/** As docker compose calls it. */
export const builtName = (project: string, service: string): string => `${project}-${service}`.toLowerCase()

const withValues = (pairs: Readonly<Record<string, string | null>>): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(pairs).filter((pair): pair is [string, string] => pair[1] !== null))
