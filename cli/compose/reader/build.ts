/** Parses the `build` section of a Compose service, which describes how its image is built from a folder. */
import type { ImageBuild, NamedContext } from '../../images/build.ts'
import type { SecretSource } from '../../images/secrets.ts'
import { isTree, type Notes, type Tree, TreeReader } from './values.ts'

/** Whether a build context is a URL or Git repository rather than a local folder. */
export const isRemote = (context: string): boolean => /^(\w+:\/\/|git@|github\.com\/)/.test(context)

/** Fields that are accepted and ignored. They only speed up a build or describe it. */
const IGNORED = ['cache_from', 'cache_to', 'provenance', 'sbom', 'isolation', 'ulimits']
const UNSUPPORTED: Readonly<Record<string, string>> = {
  ssh: 'is not supported: give the build a secret, such as a token',
  entitlements: 'is not supported',
  privileged: 'is not supported',
}

type BuildScope = {
  readonly project: string
  /**
   * The sources of the file's top-level secrets, by key. Null for an external secret, which exists only in the cluster.
   */
  readonly sources: ReadonlyMap<string, SecretSource | null>
}

/** Returns null if the service has no valid `build` section. */
export const readBuild = (
  service: string,
  { build, image }: Tree,
  scope: BuildScope,
  notes: Notes,
): ImageBuild | null => {
  if (build === undefined || build === null) return null
  const path = ['services', service, 'build']
  if (!isTree(build)) {
    notes.refuse(path, 'must be a folder, or a map with a context')
    return null
  }
  const reader = new TreeReader(build, path, notes)
  for (const field of IGNORED) reader.value(field)
  for (const [field, why] of Object.entries(UNSUPPORTED))
    if (reader.value(field) !== null) reader.refuse(field, why)
  const folder = reader.text('context') ?? '.'
  if (isRemote(folder)) reader.refuse('context', 'must be a local folder: clone the repository first')
  const platforms = reader.texts('platforms')
  const read: ImageBuild = {
    name: typeof image === 'string' ? image : builtName(scope.project, service),
    isNamed: typeof image === 'string',
    folder,
    dockerfile: reader.text('dockerfile'),
    inline: reader.text('dockerfile_inline'),
    args: withValues(reader.pairs('args')),
    secrets: readSecrets(reader, scope),
    target: reader.text('target'),
    labels: withValues(reader.pairs('labels')),
    network: reader.text('network'),
    hosts: Object.entries(reader.pairs('extra_hosts', /[=:]/)).map(([host, address]) => `${host}:${address}`),
    shmBytes: reader.bytes('shm_size'),
    // Joined into one string, because this value is part of the build digest.
    platform: platforms.length === 0 ? null : platforms.join(),
    tags: reader.texts('tags'),
    isFresh: reader.flag('no_cache') === true,
    pulls: reader.flag('pull') === true,
    pushes: false,
    contexts: readContexts(reader, scope.project),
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
        `accepts service:NAME and docker-image://IMAGE, but no folder or URL as for "${name}": move the files into the context`,
      )
    else contexts.set(name, scheme === 'service:' ? { build: `${project}/${rest}` } : { image: rest })
  }
  return contexts
}

/**
 * Parses build secrets. An item is a name such as `npm`, or `{source: npm, target: token}` if the Dockerfile uses
 * another id.
 */
const readSecrets = (reader: TreeReader, { sources }: BuildScope): ReadonlyMap<string, SecretSource> => {
  const secrets = new Map<string, SecretSource>()
  for (const item of [reader.value('secrets') ?? []].flat()) {
    const { source, target = source } = isTree(item) ? item : { source: item }
    const found = sources.get(String(source))
    if (found === undefined)
      reader.refuse('secrets', `names "${source}", which is not among the secrets of the file`)
    else if (found === null)
      reader.refuse(
        'secrets',
        `names "${source}", a secret of the cluster: a build requires a secret with a file or variable`,
      )
    else secrets.set(String(target), found)
  }
  return secrets
}

/** The default image name for a service, as Docker Compose forms it. */
export const builtName = (project: string, service: string): string => `${project}-${service}`.toLowerCase()

const withValues = (pairs: Readonly<Record<string, string | null>>): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(pairs).filter((pair): pair is [string, string] => pair[1] !== null))
