/** Connects the volume service (`service.ts`) to this machine's disk, runtime and transport. */
import { execFile } from 'node:child_process'
import { opendir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { NodeId } from '../../scheduler/index.ts'
import type { ConfigReader } from '../agent/assignments/resolve.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { writeDurably } from '../files/atomic-write.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import type { VolumeHandler } from '../peers/volume-handler.ts'
import type { VolumeStore } from '../runtime/pod-sandbox.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Transport } from '../transport/transport.ts'
import { openCopies } from './copies.ts'
import { FILES_SERVICE, type VolumeFiles } from './files/volume-files.ts'
import type { LiveDirectory } from './replication/context.ts'
import { startVolumeService, type VolumeService } from './service.ts'

/** The file name of the ledger within the data directory. */
const LEDGER_FILE = 'volume-ledger.json'

export type VolumeParts = {
  readonly self: NodeId
  readonly runtime: Pick<Runtime, 'volumes' | 'prepare' | 'images'>
  readonly dataDirectory: string
  readonly consensus: Consensus
  /** Opens the registry credentials for images that are fetched ahead of a pod. */
  readonly configs: ConfigReader
  readonly transport: Transport
  readonly clock: Clock
  readonly log: Log
}

export type Volumes = Pick<VolumeService, 'checkSource' | 'checkFiles' | 'stop'> & {
  /** Handles volume requests from peers. Null if the runtime has no volumes. */
  readonly answer: VolumeHandler | null
  /** Loads the node's only instance on first use. Resolves with null if the runtime has no real files. */
  files(): Promise<VolumeFiles | null>
}

const noFiles = (): Failure => new Failure('E_INVALID', 'the runtime of this node has no volume files')

const NO_VOLUMES: Volumes = {
  answer: null,
  files: async () => null,
  checkSource: () => Promise.reject(noFiles()),
  checkFiles: async () => undefined,
  stop: () => undefined,
}

const unlessMissing =
  <T>(fallback: T) =>
  (thrown: NodeJS.ErrnoException): T => {
    if (thrown.code === 'ENOENT') return fallback
    throw thrown
  }

/** Returns undefined if the daemon cannot reach the volume's files. */
const findLivePath = async (store: VolumeStore, name: string): Promise<string | undefined> =>
  store.directories?.live(name).catch(thrown => {
    if (thrown instanceof Failure && thrown.code === 'E_INVALID') return undefined
    throw thrown
  })

/** Flushes an unpacked tar archive, because its sender deletes its own files a moment later. */
export const withDurableWrites = (store: VolumeStore): VolumeStore => ({
  ...store,
  async write(name, tar) {
    await store.write(name, tar)
    const path = await findLivePath(store, name)
    if (path !== undefined) await promisify(execFile)('sync', ['-f', path])
  },
})

/** Files that the daemon cannot reach count as present, so that they are never taken for disposable. */
const inspectLive = async (store: VolumeStore, name: string): Promise<LiveDirectory | null> => {
  if (!(await store.list({ isQuick: true })).some(volume => volume.name === name)) return null
  const path = await findLivePath(store, name)
  if (path === undefined) return { id: 'unreachable', isEmpty: false }
  const found = await stat(path, { bigint: true }).catch(unlessMissing(null))
  if (found === null) return null
  // File systems reuse inode numbers.
  const id = `${found.ino} ${found.birthtimeNs}`
  for await (const _ of await opendir(path)) return { id, isEmpty: false }
  return { id, isEmpty: true }
}

export const connectVolumes = async (parts: VolumeParts): Promise<Volumes> => {
  const { self, runtime, dataDirectory, consensus, configs, transport, clock, log } = parts
  const { volumes: store } = runtime
  if (store === undefined) return NO_VOLUMES
  const loadFiles = async () => {
    const { directories } = store
    if (directories === undefined) return null
    const { createHostFiles } = await import('./files/host-files.ts')
    return createHostFiles({
      directories,
      transport,
      authorize: request => service.authorize(request),
      clock,
      log,
    })
  }
  let loading: ReturnType<typeof loadFiles> | undefined
  const files = () => {
    loading ??= loadFiles()
    return loading
  }
  const service: VolumeService = startVolumeService({
    self,
    store: withDurableWrites(store),
    files,
    consensus,
    clock,
    log,
    copies: await openCopies(dataDirectory),
    ledgerFile: {
      text: await readFile(join(dataDirectory, LEDGER_FILE), 'utf8').catch(unlessMissing('')),
      write: text => writeDurably(dataDirectory, LEDGER_FILE, text),
    },
    peers: createPeerApi(transport, clock),
    inspect: name => inspectLive(store, name),
    async fetchImages(names, signal) {
      const { fetchImages } = await import('./replication/images.ts')
      await fetchImages({ self, runtime, configs, state: () => consensus.state() }, names, signal)
    },
    loadReplication: async () => (await import('./replication/replication.ts')).startReplication,
  })
  transport.onOpen(async opening => {
    const loaded = await files()
    if (loaded === null) throw noFiles()
    return loaded.accept(opening)
  }, FILES_SERVICE)
  return {
    ...service,
    files,
    stop() {
      service.stop()
      loading?.then(
        loaded => loaded?.stop(),
        () => undefined,
      )
    },
  }
}
