/**
 * Isolates the builds of tenants (namespace-scoped tokens). An engine has one set of image names, one build cache, and
 * access to the node's network, so each of these is blocked or partitioned here. cli/docs/guides/images.md lists the rules for
 * users.
 */
import { SHARE_KIND, type State, shareObjectOf } from '../../../../../scheduler/index.ts'
import { checkOwnNames } from '../../../../api/operations/images/ownership.ts'
import { quotasOf } from '../../../../api/operations/limits/documents.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import { bytesAt, partsOf } from '../../../../encoding/protobuf.ts'
import { isOfOtherNamespace, namespacePrefixOf } from '../../../../runtime/images/name.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { imagesIn, parseInstructions } from './dockerfile.ts'
import { parseTextMap } from './place.ts'

type Parameters = ApiRequest['parameters']
type Arguments = Readonly<Record<string, string | null>>

/** Bounds the memory for a tenant's file list, to about 250,000 files. */
export const TENANT_LIST_BYTES_MAX = 64_000_000
/** The limit of concurrent builds per namespace and node. */
const BUILDS_MAX = 2

/**
 * The allowed query parameters. All others are rejected, such as `remote`, `outputs`, `cachefrom` and `cgroupparent`.
 */
const ALLOWED: ReadonlySet<string> = new Set([
  ...['t', 'variant', 'serve', 'omit', 'version', 'dockerfile', 'buildargs', 'labels', 'target', 'platform'],
  ...['networkmode', 'extrahosts', 'shmsize', 'nocache', 'pull', 'q', 'rm', 'forcerm'],
])
const NETWORKS: readonly string[] = ['', 'default', 'none']
/** Build arguments that select the BuildKit frontend and the namespace of cache mounts. */
const RESERVED_ARGUMENTS = ['BUILDKIT_SYNTAX', 'BUILDKIT_CACHE_MOUNT_NS']

const forbidden = (what: string, why: string, hint: string): Failure =>
  new Failure('E_FORBIDDEN', { message: `a token for one namespace may not ${what}`, why, try: hint })

/** Throws E_FORBIDDEN. */
export const checkTenantRequest = (
  state: State,
  { caller, query, parameters }: ApiRequest,
  { namespace, values }: { readonly namespace: string; readonly values: Arguments },
): void => {
  checkOwnNames(caller, [...(parameters.t ?? []), ...(parameters.variant ?? [])])
  const { networkmode = '', version } = query
  if (!NETWORKS.includes(networkmode))
    throw forbidden(
      `build in the network "${networkmode}"`,
      'its builds have the default network, or none',
      'leave out `network` of the build',
    )
  if (version !== '2')
    throw forbidden(
      'use the classic builder',
      'only BuildKit separates namespaces',
      'tutti apply, or tutti run .',
    )
  const setting =
    Object.keys(parameters).find(name => !ALLOWED.has(name)) ??
    RESERVED_ARGUMENTS.find(name => Object.hasOwn(values, name))
  if (setting !== undefined)
    throw forbidden(`build with ${setting}`, 'it reaches beyond the namespace', 'leave it out')
  if (hasComputeLimit(state, namespace))
    throw forbidden(
      `build in ${namespace}, which has a limit on CPU or memory`,
      'BuildKit cannot enforce the limit for the steps of a build',
      'build elsewhere, push the image to a registry, and name it as `image`',
    )
}

const hasComputeLimit = (state: State, namespace: string): boolean => {
  if (SHARE_KIND.get(state, shareObjectOf(namespace))?.spec.share?.limit !== undefined) return true
  return quotasOf(state, namespace).some(({ hard }) =>
    Object.keys(hard).some(name => /(cpu|memory)$/.test(name)),
  )
}

/**
 * Returns the parameters for the engine. Repeated parameters are reduced to the validated value: the engine reads the
 * first occurrence, but `query` has the last.
 */
export const tenantParameters = (
  { query, parameters }: ApiRequest,
  namespace: string,
  values: Arguments,
): Parameters => {
  const scope = Buffer.from(namespace).toString('hex')
  return {
    ...Object.fromEntries(Object.entries(query).map(([name, value]) => [name, [value]])),
    t: parameters.t ?? [],
    buildargs: [JSON.stringify({ ...values, BUILDKIT_CACHE_MOUNT_NS: `tutti-${namespace}` })],
    // The label gives the image an ID that no image outside the namespace has.
    labels: [JSON.stringify({ ...parseTextMap('labels', query.labels ?? ''), 'build.namespace': namespace })],
    // Extra hosts are part of each RUN step's cache key, but secrets, cache mounts and proxies are not. Without this
    // host, one namespace could read or poison another's cached steps.
    extrahosts: [...(parameters.extrahosts ?? []), `build-cache-${scope}.invalid:127.0.0.1`],
  }
}

const SYNTAX = /^[^a-z]*syntax[^a-z=]*=(.*)$/is
/** Version 1.2 is the first stable one with cache mounts. Other frontends could mount the caches of other namespaces. */
const OFFICIAL_FRONTEND =
  /^(docker\.io\/)?docker\/dockerfile(:(latest|labs|1(\.([2-9]|[1-9]\d)(\.\d+)?)?(-labs)?))?$/
const REMOTE_SOURCE = /:\/\/|@[\w.-]{1,253}:|github\.com\//

const downloadError = (): Failure =>
  forbidden(
    'ADD from a URL, or from a path with a variable',
    'the engine would download it in the network of the node',
    'COPY for files, and RUN with wget, curl or git for downloads',
  )

/** Throws E_FORBIDDEN. */
export const checkTenantDockerfile = (dockerfile: string, namespace: string, values: Arguments): void => {
  const instructions = parseInstructions(dockerfile)
  const [first] = instructions
  // BuildKit also reads the frontend from a `//` comment or from JSON.
  if (first !== undefined && !['ARG', 'FROM'].includes(first.keyword))
    throw forbidden('use other frontends', 'the file does not begin with ARG or FROM', 'a plain Dockerfile')
  for (const line of dockerfile.split('\n', first?.firstLine)) {
    const frontend = SYNTAX.exec(line)?.[1]?.trim()
    if (frontend !== undefined && !OFFICIAL_FRONTEND.test(frontend))
      throw forbidden(
        `build with the frontend ${frontend.slice(0, 100)}`,
        'it could mount the caches of other namespaces',
        '# syntax=docker/dockerfile:1',
      )
  }
  for (const { keyword, words } of instructions) {
    const [head, ...rest] = words.map(({ text }) => text)
    const isTrigger = keyword === 'ONBUILD' && head?.toUpperCase() === 'ADD'
    const operands = isTrigger ? rest : keyword === 'ADD' ? [head ?? '', ...rest] : []
    const paths = operands.filter(text => !text.startsWith('--'))
    const sources = paths.length > 1 ? paths.slice(0, -1) : paths
    if (sources.some(text => text.includes('$') || REMOTE_SOURCE.test(text))) throw downloadError()
  }
  const foreign = imagesIn(dockerfile, values).find(image => isOfOtherNamespace(image, namespace))
  if (foreign !== undefined)
    throw forbidden(
      `use ${foreign}`,
      'it belongs to another namespace',
      `an image below ${namespacePrefixOf(namespace)}`,
    )
}

const DOWNLOAD_STEP = /^(https?|git|ssh):\/\//i
const ADD_STEP = /^(\[[^\]]*\]\s*)?(ONBUILD\s+)?ADD\s/i

/**
 * Catches the downloads that the Dockerfile does not show, such as an `ONBUILD ADD` of a base image. BuildKit announces all steps before it
 * runs the first. `trace`: a `StatusResponse` (moby/buildkit, api/services/control/control.proto). Throws E_FORBIDDEN.
 */
export const checkTenantTrace = (trace: Buffer): void => {
  for (const { field, value } of partsOf(trace)) {
    if (field !== 1 || typeof value === 'number') continue
    const step = bytesAt(partsOf(value), 3).toString()
    if (DOWNLOAD_STEP.test(step) || (ADD_STEP.test(step) && REMOTE_SOURCE.test(step))) throw downloadError()
  }
}

/** Counts the running builds by namespace, for each node in this process. */
const running = new WeakMap<DockerDeps['node'], Map<string, number>>()

/** Returns a function that releases the slot, which must be called exactly once. Throws E_BUSY. */
export const takeBuildSlot = ({ node }: DockerDeps, namespace: string): (() => void) => {
  const counts = running.get(node) ?? new Map<string, number>()
  running.set(node, counts)
  const change = (by: number): void => {
    const count = (counts.get(namespace) ?? 0) + by
    if (count === 0) counts.delete(namespace)
    else counts.set(namespace, count)
  }
  if ((counts.get(namespace) ?? 0) >= BUILDS_MAX)
    throw new Failure('E_BUSY', {
      message: `the namespace ${namespace} runs ${BUILDS_MAX} builds on node ${node.name} already`,
      try: 'again when one of them has ended',
    })
  change(1)
  return () => change(-1)
}
