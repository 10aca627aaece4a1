/** `docker system df`: the disk usage of all nodes' engines, with each object listed once. */

import { type ImageDocument, mergedImages } from '../../../api/operations/images/documents.ts'
import { localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { namesByLinks } from '../containers/links.ts'
import { type ContainerSummary, summaryOf } from '../containers/view-list.ts'
import { callEngine, replyOf } from '../engine/proxy.ts'
import { queryAll } from '../engine/query.ts'
import { listedImage } from '../images/by-version.ts'
import { containersWith } from '../images/users.ts'
import { allContainers } from '../model/containers.ts'
import { allNetworks } from '../networks/networks.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { boolOf } from '../protocol/parameters.ts'
import { type ClientApi, clientApiOf } from '../protocol/versions.ts'
import { allVolumes, usersOfVolumes, viewOf } from '../volumes/volumes.ts'

/** The label in which the runtime records a volume's cluster name. */
const VOLUME_LABEL = 'tutti.volume'

/** The fields of an engine's response that are used here. */
type DiskUse = {
  readonly LayersSize?: number
  readonly Images?: readonly ImageDocument[] | null
  readonly Containers?:
    | readonly { readonly Id: string; readonly SizeRw?: number; readonly SizeRootFs?: number }[]
    | null
  readonly Volumes?:
    | readonly {
        readonly Labels?: Readonly<Record<string, string>> | null
        readonly UsageData?: { readonly Size?: number } | null
      }[]
    | null
  readonly BuildCache?: DiskItems['buildCache'] | null
  readonly BuilderSize?: number
}

type Sized = { readonly SizeRw?: number | undefined }
type VolumeUse = { readonly UsageData: { readonly Size: number; readonly RefCount: number } }
type CacheRecord = { readonly Size?: number; readonly InUse?: boolean; readonly Shared?: boolean }

type DiskItems = {
  /** The size of all image layers, counting shared layers once. */
  readonly layersBytes: number
  readonly images: readonly ImageDocument[]
  readonly containers: readonly (ContainerSummary & Sized)[]
  readonly volumes: readonly VolumeUse[]
  readonly buildCache: readonly CacheRecord[]
}

type Summary = {
  readonly ActiveCount: number
  readonly TotalCount: number
  /** `TotalSize` and `Reclaimable` are in bytes. */
  readonly TotalSize: number
  readonly Reclaimable: number
}

const ACTIVE = ['running', 'paused', 'restarting']

const summarize = <Item>(
  items: readonly Item[],
  bytesOf: (item: Item) => number,
  isActive: (item: Item) => boolean,
): Summary => {
  const sum = (some: readonly Item[]): number => some.reduce((bytes, item) => bytes + bytesOf(item), 0)
  const active = items.filter(isActive)
  const total = sum(items)
  return {
    ActiveCount: active.length,
    TotalCount: items.length,
    TotalSize: total,
    Reclaimable: total - sum(active),
  }
}

const summaryOfImages = ({ images, layersBytes }: DiskItems): Summary => {
  const ownBytes = ({ Size = 0, SharedSize = 0 }: ImageDocument): number => Size - Math.max(0, SharedSize)
  return { ...summarize(images, ownBytes, ({ Containers = 0 }) => Containers !== 0), TotalSize: layersBytes }
}

const summaryOfContainers = ({ containers }: DiskItems): Summary =>
  summarize(
    containers,
    ({ SizeRw = 0 }) => SizeRw,
    ({ State }) => ACTIVE.includes(State),
  )

const summaryOfVolumes = ({ volumes }: DiskItems): Summary =>
  summarize(
    volumes,
    ({ UsageData }) => Math.max(0, UsageData.Size),
    ({ UsageData }) => UsageData.RefCount > 0,
  )

const summaryOfBuildCache = ({ buildCache }: DiskItems): Summary =>
  summarize(
    buildCache,
    ({ Size = 0, Shared }) => (Shared === true ? 0 : Size),
    ({ InUse }) => InUse === true,
  )

/** For each value of the `type` parameter: its response field before API 1.52 (`old`) and since (`name`). */
const KINDS = {
  image: { old: 'Images', name: 'ImageUsage', items: 'images', summaryOf: summaryOfImages },
  container: {
    old: 'Containers',
    name: 'ContainerUsage',
    items: 'containers',
    summaryOf: summaryOfContainers,
  },
  volume: { old: 'Volumes', name: 'VolumeUsage', items: 'volumes', summaryOf: summaryOfVolumes },
  'build-cache': {
    old: 'BuildCache',
    name: 'BuildCacheUsage',
    items: 'buildCache',
    summaryOf: summaryOfBuildCache,
  },
} as const
type Kind = keyof typeof KINDS

/** Parses the `type` parameter. Throws E_INVALID with Docker's wording. */
const parseKinds = ({ parameters: { type = [] } }: ApiRequest, { isBelow }: ClientApi): readonly Kind[] => {
  const all = Object.keys(KINDS) as readonly Kind[]
  if (isBelow('1.42') || type.length === 0) return all
  const unknown = type.find(each => !Object.hasOwn(KINDS, each))
  if (unknown !== undefined) throw invalid(`unknown object type: ${unknown}`)
  return all.filter(kind => type.includes(kind))
}

export const diskUse = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const path = '/system/df'
  const client = clientApiOf(request)
  // With `verbose`, engines omit the fields that are read here.
  const { verbose: _, ...parameters } = request.parameters
  const kinds = parseKinds(request, client)
  if (request.isForwarded)
    return replyOf(
      await callEngine(localEngine(deps, 'docker system df'), request, {
        path: `${path}${queryOf(parameters)}`,
      }),
    )
  const replies = await queryAll(deps, request, { method: 'GET', path, parameters })
  const uses = replies.flatMap(({ status, document }) => (status === 200 ? [document as DiskUse] : []))
  const state = deps.gateway.state()
  const shown = {
    nowMs: deps.clock.wallMs(),
    networks: allNetworks(state, request.caller),
    client,
    linked: namesByLinks(state),
  }
  const sizes = new Map(uses.flatMap(({ Containers }) => (Containers ?? []).map(each => [each.Id, each])))
  const volumeSizes = new Map(
    uses.flatMap(({ Volumes }) =>
      (Volumes ?? []).map(({ Labels, UsageData }) => [Labels?.[VOLUME_LABEL], UsageData?.Size]),
    ),
  )
  const users = usersOfVolumes(state)
  const sum = (sizeOf: (use: DiskUse) => number | undefined): number =>
    uses.reduce((total, use) => total + (sizeOf(use) ?? 0), 0)
  const lists = uses.map(({ Images }) => Images ?? [])
  const images = mergedImages(state, lists)
  const containers = allContainers(state)
  const found: DiskItems = {
    layersBytes: sum(({ LayersSize }) => LayersSize),
    images: images.map(image =>
      listedImage({ ...image, Containers: containersWith(state, image, containers).length }, client),
    ),
    containers: containers.map(container => {
      const { SizeRw, SizeRootFs } = sizes.get(container.status?.runtimeId?.slice(0, 64) ?? '') ?? {}
      return { ...summaryOf(state, container, shown), SizeRw, SizeRootFs }
    }),
    volumes: allVolumes(state, request.caller).map(volume => ({
      ...viewOf(volume, new Map()),
      UsageData: { Size: volumeSizes.get(volume.name) ?? -1, RefCount: users.get(volume.name)?.length ?? 0 },
    })),
    buildCache: uses.flatMap(({ BuildCache }) => BuildCache ?? []),
  }
  const isVerbose = !client.isBelow('1.52') && boolOf(request, 'verbose')
  return json({
    ...(isVerbose ? {} : oldFields(found, kinds)),
    ...(client.keepsFieldsOf('1.42') ? { BuilderSize: sum(({ BuilderSize }) => BuilderSize) } : {}),
    ...(client.isBelow('1.52') ? {} : newFields(found, kinds, isVerbose)),
  })
}

/** Returns the legacy fields. API 1.52 still includes them unless the client sets `verbose`. */
const oldFields = (found: DiskItems, kinds: readonly Kind[]): object => ({
  ...(kinds.includes('image') ? { LayersSize: found.layersBytes } : {}),
  ...Object.fromEntries(kinds.map(kind => [KINDS[kind].old, found[KINDS[kind].items]])),
})

const newFields = (found: DiskItems, kinds: readonly Kind[], isVerbose: boolean): object =>
  Object.fromEntries(
    kinds.map(kind => {
      const { name, items, summaryOf: sumsOf } = KINDS[kind]
      return [name, { ...sumsOf(found), ...(isVerbose ? { Items: found[items] } : {}) }]
    }),
  )
