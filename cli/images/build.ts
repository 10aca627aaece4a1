/**
 * Builds images from folders, on a node with an engine. Each image has a name that tells what it was made from. So an unchanged folder builds
 * nothing, and a workload gets new pods only for other files, or for another base image of the same project.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { Failure } from '../../node/diagnostics/errors.ts'
import { replaceImages } from '../../node/dialects/docker/images/build/dockerfile.ts'
import type { BuildersView } from '../../node/dialects/docker/images/build/schema.ts'
import type { CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { textOf } from '../yaml/encoding.ts'
import { type BuildContext, contextOf, digestOf, IGNORE_FILE, packed } from './context.ts'
import { findBuild, forgetOld, labelsFor, withDigest } from './history.ts'
import { fetchBuilders, platformsOf, type Step, stepsOf, variantName } from './processors.ts'
import { pushImage, pushVariants } from './push.ts'
import { type SecretSource, secretsHeader } from './secrets.ts'
import { sendBuild } from './send.ts'

export type ImageBuild = {
  /** `shop-web`, or `ghcr.io/team/shop:2`. */
  readonly name: string
  /** The user has chosen the name, so there may be such an image already. */
  readonly isNamed: boolean
  readonly folder: string
  /** Seen from the folder. Null: `Dockerfile`. */
  readonly dockerfile: string | null
  /** The text of a Dockerfile, in place of one. */
  readonly inline: string | null
  readonly args: Readonly<Record<string, string>>
  /** By the names that the Dockerfile has for them. As with Docker, another value makes no other image. */
  readonly secrets: ReadonlyMap<string, SecretSource>
  readonly target: string | null
  readonly labels: Readonly<Record<string, string>>
  readonly network: string | null
  /** `db:10.0.0.1` */
  readonly hosts: readonly string[]
  readonly shmBytes: number | null
  /** `linux/amd64,linux/arm64`. Null: for all nodes. */
  readonly platform: string | null
  /** More names for the same image. */
  readonly tags: readonly string[]
  /** Without what the engine knows from earlier builds. */
  readonly isFresh: boolean
  /** Under its name and tags, also when it was there already. */
  readonly pushes: boolean
  /** With newer versions of the images that it begins with. */
  readonly pulls: boolean
  /** Further names that `FROM` and `COPY --from` may use. Absent: none. */
  readonly contexts?: ReadonlyMap<string, NamedContext>
}

/** `build`: another build of the project, such as `shop/base`. */
export type NamedContext = { readonly build: string } | { readonly image: string }

export type BuiltImage = {
  /** The name to run it by. */
  readonly image: string
  /** Each has an image of its own, if there are several. */
  readonly platforms: readonly string[]
}

type Session = Pick<CommandContext, 'client' | 'terminal'>

const DIGITS = 12
const INLINE_FILE = '.tutti.Dockerfile'
/** BuildKit knows no other networks, and the classic builder no `RUN --mount`. */
const KIT_NETWORKS: readonly (string | null)[] = [null, 'default', 'host', 'none']

type How = {
  /** For people. */
  readonly what: string
  /** Nothing is built. */
  readonly isDryRun: boolean
  /** What names in the Dockerfile stand for. Absent: each means itself. */
  readonly bases?: ReadonlyMap<string, BuiltImage>
}

/** The name to run it by. */
export const imageOf = async (given: ImageBuild, session: Session, how: How): Promise<string> =>
  (await buildImage(given, session, how)).image

export const buildImage = async (given: ImageBuild, session: Session, how: How): Promise<BuiltImage> => {
  const builders = await fetchBuilders(session)
  const build = { ...withPrefix(given, builders.prefix), platform: given.platform ?? platformsOf(builders) }
  const image = await findOrBuild(build, { ...session, builders }, how)
  const platforms = build.platform?.split(',') ?? []
  if (!build.pushes || how.isDryRun) return { image, platforms }
  const names = [image, build.name, ...build.tags]
  if (platforms.length < 2) for (const name of names) await pushImage(name, session)
  else await pushVariants(image, { names, platforms }, session)
  return { image, platforms }
}

/** The images of a token for one namespace have names of their own, so that they shadow no others. */
const withPrefix = (build: ImageBuild, prefix: string): ImageBuild => {
  if (prefix === '') return build
  if (build.pushes)
    throw new Failure('E_FORBIDDEN', {
      message: `a token for one namespace may not push ${escapeLine(build.name)}`,
      why: 'an engine pushes by name, and the names of registries are shared by all namespaces',
      try: 'the same without --push: the cluster needs no registry',
    })
  // A registry's host becomes a part of the path, which has neither ports nor capitals.
  const prefixed = (name: string): string =>
    name.startsWith(prefix)
      ? name
      : `${prefix}${name.replace(/^[^/]*\//, host => host.toLowerCase().replace(':', '-'))}`
  return { ...build, name: prefixed(build.name), tags: build.tags.map(prefixed) }
}

const findOrBuild = async (
  build: ImageBuild,
  session: Session & { readonly builders: BuildersView },
  { what, isDryRun, bases = new Map() }: How,
): Promise<string> => {
  const { client, terminal } = session
  const why = whyNotBuilt(build)
  if (why !== null)
    throw new Failure('E_INVALID', {
      message: `${what} cannot be built: ${why}`,
      try: 'https://docs.docker.com/reference/dockerfile/',
    })
  const dockerfile = relative(build.folder, fileOf(build))
  const inline = build.inline !== null || dockerfile.startsWith('..') ? readDockerfile(build) : null
  const context = contextOf(build.folder, dockerfile)
  // Earlier versions hash the same text. Another digest for the same files would replace all pods after an upgrade.
  const {
    folder: _folder,
    isNamed: _isNamed,
    secrets,
    tags,
    isFresh,
    pulls,
    pushes,
    contexts,
    ...settings
  } = build
  const hash = createHash('sha256')
    .update(JSON.stringify({ ...settings, inline }))
    .update(await digestOf(context))
  const withoutBases = withDigest(build.name, hash.copy().digest('hex').slice(0, DIGITS))
  for (const [name, { image }] of bases) hash.update(JSON.stringify([name, image]))
  const digest = hash.digest('hex').slice(0, DIGITS)
  const image = withDigest(build.name, digest)
  const baseImages = [...bases.values()].map(base => base.image)
  const found = await findBuild(client, { image, withoutBases, baseImages })
  if (found !== null) return found
  if (isDryRun) {
    terminal.note(`${what} would be built from ${escapeLine(build.folder)}\n`)
    return image
  }
  const hidden = secretsHeader(secrets)
  for (const step of stepsOf(build.platform, [image, build.name, ...tags], session.builders)) {
    const size = megabytes(context.bytes)
    terminal.note(`building ${what}${escapeLine(step.what)} from ${escapeLine(build.folder)} (${size} MB)\n`)
    const text = bases.size === 0 ? inline : withBases(build, step, bases)
    const { omit, more } = planFiles(context, text)
    await sendBuild(session, {
      what,
      nodes: step.nodes,
      args: build.args,
      query: {
        t: step.names,
        variant: step.variants,
        version: KIT_NETWORKS.includes(build.network) ? 2 : 1,
        dockerfile: text === null ? dockerfile : INLINE_FILE,
        serve: 1,
        omit,
        labels: JSON.stringify({ ...build.labels, ...labelsFor(digest) }),
        target: build.target,
        networkmode: build.network,
        extrahosts: build.hosts,
        shmsize: build.shmBytes,
        platform: step.platform,
        nocache: isFresh ? 1 : null,
        // It applies to all base images, and no registry has those of the project.
        pull: pulls && bases.size === 0 ? 1 : null,
        rm: 1,
        forcerm: 1,
      },
      pack: () => packed(context, more),
      headers: hidden === null ? {} : { 'tutti-build-secrets': hidden },
    })
  }
  await forgetOld(client, build.name)
  return image
}

/** The Dockerfile names the very build of each base. The plain name means whichever was built last. */
const withBases = (build: ImageBuild, { platform }: Step, bases: ReadonlyMap<string, BuiltImage>): string => {
  const exact = ({ image, platforms }: BuiltImage): string =>
    platform !== null && platforms.length > 1 && platforms.includes(platform)
      ? variantName(image, platform)
      : image
  const replacements = new Map([...bases].map(([name, base]) => [name, exact(base)]))
  return replaceImages(readDockerfile(build), build.args, replacements)
}

/**
 * `more`: what is added to the archive. `omit`: what the node hides from BuildKit's `COPY`. The classic builder and Podman hide what
 * `.dockerignore` names.
 */
const planFiles = (
  { entries, hidden }: BuildContext,
  inline: string | null,
): { readonly omit: readonly string[]; readonly more: ReadonlyMap<string, string> } => {
  if (inline === null) return { omit: hidden, more: new Map() }
  const omit = [...hidden, INLINE_FILE]
  const more = new Map([[INLINE_FILE, inline]])
  if (!hidden.includes(IGNORE_FILE) && entries.some(({ path }) => path === IGNORE_FILE)) return { omit, more }
  const all = [...new Set([...omit, IGNORE_FILE])]
  return { omit: all, more: more.set(IGNORE_FILE, all.join('\n')) }
}

/** Null: it can be. */
export const whyNotBuilt = (build: ImageBuild): string | null => {
  const { folder, dockerfile, inline } = build
  if (!existsSync(folder)) return `there is no folder ${folder}`
  if (inline !== null || existsSync(fileOf(build))) return null
  return `${folder} has no ${dockerfile ?? 'Dockerfile'}`
}

const fileOf = ({ folder, dockerfile }: ImageBuild): string => resolve(folder, dockerfile ?? 'Dockerfile')

export const readDockerfile = (build: ImageBuild): string =>
  build.inline ?? textOf(readFileSync(fileOf(build)), fileOf(build))

const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(bytes < 1e7 ? 1 : 0)
