/** The native API as functions. Writes carry one request id over all tries, so a retry is applied once. */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { FaultRequest } from '../../node/dialects/native/chaos/schema.ts'
import type { ImageView } from '../../node/dialects/native/images/schema.ts'
import type { MachinesRequest, MachinesView } from '../../node/dialects/native/machines/schema.ts'
import type { NameView } from '../../node/dialects/native/names/schema.ts'
import type { RunRequest, RunResult, RunView } from '../../node/dialects/native/schedules/schema.ts'
import type {
  ActorView,
  ApplyRequest,
  BackupLine,
  DigestView,
  DoctorView,
  EventView,
  ExplainView,
  ListMeta,
  LogView,
  MemberView,
  NodeView,
  PodView,
  RaftView,
  RecoveryResult,
  RecoveryView,
  StatusView,
  VolumeView,
  WorkloadView,
  WriteResult,
} from '../../node/dialects/native/schema.ts'
import type {
  AuditLine,
  LoginLink,
  TokenCreated,
  TokenRequest,
  TokenView,
  WhoamiView,
} from '../../node/dialects/native/schema-access.ts'
import type {
  ConfigRequest,
  ConfigView,
  RecoveryKeyCreated,
} from '../../node/dialects/native/schema-configs.ts'
import type {
  ServiceRequest,
  ServiceTargetView,
  ServiceView,
} from '../../node/dialects/native/services/schema.ts'
import {
  type AttachRequest,
  type DebugRequest,
  type ExecRequest,
  type FilePlace,
  type ForwardRequest,
  type ForwardView,
  type OneOffRequest,
  SESSION_PROTOCOL,
} from '../../node/dialects/native/sessions/schema.ts'
import type { ShareRequest, ShareView } from '../../node/dialects/native/shares/schema.ts'
import type { SiteShareRequest, SiteView } from '../../node/dialects/native/sites/schema.ts'
import type { ContainerStatsView, NodeStatsView } from '../../node/dialects/native/stats/schema.ts'
import type { HistoryView, RolloutRequest } from '../../node/dialects/native/updates/schema.ts'
import type { HttpRequest, Target } from './http.ts'

type Query = Readonly<Record<string, string | number | boolean | readonly string[] | null | undefined>>

export type ClientOptions = {
  readonly target: Target
  /** Name of the node that shall answer; null: whichever is connected to. */
  readonly node: string | null
  readonly signal: AbortSignal
  /** `local`, `linear` or `bounded:500ms` for every read; the node's default, `local`, when absent. */
  readonly consistency?: string | null
  /** Of the next write. Absent: each has a new one. */
  readonly requestId?: string
  /** Told of each list whose and how old it is. */
  readonly onMeta?: (meta: ListMeta) => void
}

/** Items of a list; a single object, which some routes answer with, is a list of one. */
const itemsOf = <Item>(body: unknown): readonly Item[] => {
  const items = (body as { items?: unknown }).items
  return Array.isArray(items) ? (items as Item[]) : [body as Item]
}

/** A path whose parts may hold any character. */
const at = (texts: TemplateStringsArray, ...parts: readonly string[]): string =>
  String.raw({ raw: texts }, ...parts.map(encodeURIComponent))

const metaOf = (body: unknown): ListMeta | null => (body as { meta?: ListMeta }).meta ?? null

export class Client {
  readonly #options: ClientOptions
  /** The newest index that a write of this client, or of one made from it, was given. */
  readonly #written: { index: number }

  constructor(options: ClientOptions, written = { index: 0 }) {
    this.#options = options
    this.#written = written
  }

  /** The same client with another signal, or answered by another node. */
  with(options: Partial<Omit<ClientOptions, 'target'>>): Client {
    return new Client({ ...this.#options, ...options }, this.#written)
  }

  status = async (): Promise<StatusView> => this.#one<StatusView>('status')
  raft = (): Promise<readonly RaftView[]> => this.#list<RaftView>('raft')
  digest = (): Promise<DigestView> => this.#one<DigestView>('digest')
  nodes = (): Promise<readonly NodeView[]> => this.#list<NodeView>('nodes')
  /** `all`: also pods that ended and are still remembered. */
  pods = (
    options: { readonly all?: boolean; readonly workload?: string } = {},
  ): Promise<readonly PodView[]> =>
    this.#list<PodView>('pods', { workload: options.workload, all: options.all === true ? 1 : null })
  workloads = (): Promise<readonly WorkloadView[]> => this.#list<WorkloadView>('workloads')
  /** What running containers use now; of no targets: all. */
  stats = (targets: readonly string[]): Promise<readonly ContainerStatsView[]> =>
    this.#list<ContainerStatsView>('stats', targets.length === 0 ? {} : { target: targets })
  nodeStats = (): Promise<readonly NodeStatsView[]> => this.#list<NodeStatsView>('stats/nodes')
  members = (): Promise<readonly MemberView[]> => this.#list<MemberView>('members')
  actors = (): Promise<readonly ActorView[]> => this.#list<ActorView>('actors')
  whoami = (): Promise<WhoamiView> => this.#one<WhoamiView>('whoami')
  audit = (options: { readonly follow: boolean }): AsyncGenerator<AuditLine> =>
    this.#lines<AuditLine>('audit', { follow: options.follow ? 1 : null })
  tokens = (): Promise<readonly TokenView[]> => this.#list<TokenView>('tokens')
  doctor = (): Promise<readonly DoctorView[]> => this.#list<DoctorView>('doctor')
  version = (): Promise<{ readonly version: string }> => this.#one('version')
  workload = (name: string): Promise<WorkloadView> => this.#one(at`workloads/${name}`)
  runs = (name: string): Promise<readonly RunView[]> => this.#list(at`workloads/${name}/runs`)
  history = (name: string): Promise<readonly HistoryView[]> => this.#list(at`workloads/${name}/history`)
  explain = (target: string): Promise<ExplainView> => this.#one(at`explain/${target}`)

  events = (options: { readonly from?: number; readonly follow: boolean }): AsyncGenerator<EventView> =>
    this.#lines<EventView>('events', { from: options.from, follow: options.follow ? 1 : null })

  /** Of several targets, one stream in the order of time. */
  logs = (
    targets: readonly string[],
    {
      follow,
      isPrevious = false,
      ...rest
    }: {
      readonly follow: boolean
      readonly tail: number | null
      readonly container: string | null
      /** ISO 8601. */
      readonly since?: string | null
      readonly isPrevious?: boolean
    },
  ): AsyncGenerator<LogView> => {
    const query = { ...rest, follow: follow ? 1 : null }
    const [target = ''] = targets
    if (targets.length > 1)
      return this.#lines<LogView>('logs', { ...query, target: targets, previous: isPrevious ? 1 : null })
    return this.#lines<LogView>(`${at`logs/${target}`}${isPrevious ? '/previous' : ''}`, query)
  }

  /** A connection that carries the frames of a session. */
  exec = (target: string, request: ExecRequest): Promise<Duplex> => this.#connect(at`exec/${target}`, request)
  debug = (target: string, request: DebugRequest): Promise<Duplex> =>
    this.#connect(at`debug/${target}`, request)
  attach = (target: string, request: AttachRequest): Promise<Duplex> =>
    this.#connect(at`attach/${target}`, request)
  oneOff = (request: OneOffRequest): Promise<Duplex> => this.#connect('one-off', request)
  sendSignal = (target: string, signal: string): Promise<WriteResult> =>
    this.#write('POST', at`signal/${target}`, { signal })
  /** Carries one TCP connection to a port. */
  forward = (target: string, request: ForwardRequest): Promise<Duplex> =>
    this.#connect(at`forward/${target}`, request)
  /** Where such a connection would go now. */
  forwardView = (target: string, port: string): Promise<ForwardView> =>
    this.#one<ForwardView>(at`forward/${target}`, { port })

  /** What is at a path in a container, as a tar. */
  copyOut = async (target: string, place: FilePlace): Promise<Readable> => {
    const { send } = await import('./http.ts')
    const { target: node, signal } = this.#options
    const path = this.#path(at`files/${target}`, place)
    return send(node, { method: 'GET', path, signal })
  }
  /** Unpacks a tar into a folder of a container. */
  copyIn = async (target: string, place: FilePlace, bytes: Readable): Promise<void> => {
    const { readJson, send } = await import('./http.ts')
    const { target: node, signal } = this.#options
    const path = this.#path(at`files/${target}`, place)
    await readJson(await send(node, { method: 'PUT', path, bytes, signal }))
  }

  /** A dry run reads and writes nothing, so it is the one of these that takes a consistency. */
  apply = (request: ApplyRequest): Promise<WriteResult> =>
    this.#write('POST', 'workloads', request, {
      consistency: request.dryRun === true ? this.#options.consistency : null,
    })
  scale = (name: string, count: number): Promise<WriteResult> =>
    this.#write('POST', at`workloads/${name}/scale`, { count })
  stop = (name: string): Promise<WriteResult> => this.#write('POST', at`workloads/${name}/stop`)
  restart = (name: string): Promise<WriteResult> => this.#write('POST', at`workloads/${name}/restart`)
  /** `version`: a generation; null: the last that ran well. */
  rollback = (name: string, version: number | null): Promise<WriteResult> =>
    this.#write('POST', at`workloads/${name}/rollback`, version === null ? {} : { version })
  steer = (name: string, request: RolloutRequest): Promise<WriteResult> =>
    this.#write('POST', at`workloads/${name}/rollout`, request)
  dispatch = (name: string, request: RunRequest): Promise<RunResult> =>
    this.#write('POST', at`workloads/${name}/run`, request)
  remove = (name: string): Promise<WriteResult> => this.#write('DELETE', at`workloads/${name}`)
  configsOf = (kind: 'config' | 'secret'): Promise<readonly ConfigView[]> => this.#list(`${kind}s`)
  /** Configs and secrets, without their values. */
  configs = async (): Promise<readonly ConfigView[]> => [
    ...(await this.configsOf('config')),
    ...(await this.configsOf('secret')),
  ]
  /** With its values; those of a secret are never told. */
  config = (kind: 'config' | 'secret', name: string, version: number | null = null): Promise<ConfigView> =>
    this.#one(at`${kind}s/${name}`, { version })
  putConfig = (kind: 'config' | 'secret', request: ConfigRequest): Promise<WriteResult> =>
    this.#write('POST', `${kind}s`, request)
  removeConfig = (kind: 'config' | 'secret', name: string): Promise<WriteResult> =>
    this.#write('DELETE', at`${kind}s/${name}`)
  createRecoveryKey = (): Promise<RecoveryKeyCreated> => this.#write('POST', 'recovery-key')
  unlock = (key: string): Promise<WriteResult> => this.#write('POST', 'unlock', { key })
  drain = (name: string, request: { readonly withinMs?: number } = {}): Promise<WriteResult> =>
    this.#write('POST', at`nodes/${name}/drain`, request)
  activate = (name: string): Promise<WriteResult> => this.#write('POST', at`nodes/${name}/activate`)
  removeNode = (name: string, options: { readonly force: boolean }): Promise<WriteResult> =>
    this.#write('DELETE', at`nodes/${name}`, undefined, { force: options.force ? 1 : null })
  services = (): Promise<readonly ServiceView[]> => this.#list<ServiceView>('services')
  sites = (): Promise<readonly SiteView[]> => this.#list<SiteView>('sites')
  shareSite = (request: SiteShareRequest): Promise<WriteResult> =>
    this.#write('POST', 'sites/shares', request)
  /** What is behind a service, ready or not. */
  serviceTargets = (name: string): Promise<readonly ServiceTargetView[]> =>
    this.#list<ServiceTargetView>(at`services/${name}`)
  createService = (request: ServiceRequest): Promise<WriteResult> => this.#write('POST', 'services', request)
  removeService = (name: string): Promise<WriteResult> => this.#write('DELETE', at`services/${name}`)
  /** What DNS answers pods. */
  answerTo = (asked: {
    readonly name: string
    readonly from: string | null
    readonly type: string
  }): Promise<readonly NameView[]> => this.#list<NameView>('names', asked)
  images = (): Promise<readonly ImageView[]> => this.#list<ImageView>('images')
  volumes = (): Promise<readonly VolumeView[]> => this.#list<VolumeView>('volumes')
  createVolume = (request: {
    readonly name: string
    readonly node: string | null
    readonly shared: boolean
  }): Promise<WriteResult> => this.#write('POST', 'volumes', request)
  removeVolume = (name: string, options: { readonly force: boolean }): Promise<WriteResult> =>
    this.#write('DELETE', at`volumes/${name}`, undefined, {
      force: options.force ? 1 : null,
    })
  moveVolume = (
    name: string,
    request: { readonly to: string; readonly force: boolean },
  ): Promise<WriteResult> => this.#write('POST', at`volumes/${name}/move`, request)
  shares = (): Promise<readonly ShareView[]> => this.#list<ShareView>('shares')
  setShare = (request: ShareRequest): Promise<WriteResult> => this.#write('POST', 'shares', request)
  removeShare = (tenant: string): Promise<WriteResult> => this.#write('DELETE', at`shares/${tenant}`)
  machines = (): Promise<MachinesView> => this.#one<MachinesView>('machines')
  setMachines = (request: MachinesRequest): Promise<WriteResult> => this.#write('POST', 'machines', request)
  removeMachines = (): Promise<WriteResult> => this.#write('DELETE', 'machines')
  setVoters = (count: number): Promise<WriteResult> => this.#write('POST', 'voters', { count })
  setZoneLoss = (waitMs: number | null): Promise<WriteResult> => this.#write('POST', 'zone-loss', { waitMs })
  setRegionLoss = (waitMs: number | null): Promise<WriteResult> =>
    this.#write('POST', 'region-loss', { waitMs })
  backup = (options: { readonly stale: boolean }): AsyncGenerator<BackupLine> =>
    this.#lines<BackupLine>('backup', { consistency: options.stale ? 'local' : null })
  recovery = (): Promise<RecoveryView> => this.#one<RecoveryView>('recovery')
  recover = (): Promise<RecoveryResult> => this.#write('POST', 'recovery')
  leave = (): Promise<WriteResult> => this.#write('POST', 'leave')
  createToken = (request: TokenRequest): Promise<TokenCreated> => this.#write('POST', 'tokens', request)
  /** The node that answers breaks itself. */
  breakNode = (request: FaultRequest): Promise<{ readonly message: string }> =>
    this.#write('POST', 'chaos', request)
  /** Into the dashboard, as the caller. */
  createLoginLink = (): Promise<LoginLink> => this.#write('POST', 'login-links')
  revokeToken = (id: string): Promise<WriteResult> => this.#write('DELETE', at`tokens/${id}`)

  /** Asks the images and containers of all nodes as one engine, in the words of Docker's API. `bytes`: a body of any length. */
  engine = async (
    method: HttpRequest['method'],
    path: string,
    {
      query = {},
      bytes,
      headers = {},
    }: { readonly query?: Query; readonly bytes?: Readable; readonly headers?: HttpRequest['headers'] } = {},
  ): Promise<IncomingMessage> => {
    const { send } = await import('./http.ts')
    const { target, signal } = this.#options
    return send(target, {
      method,
      path: `/${ENGINE_VERSION}/${path}${searchOf(query)}`,
      ...(bytes === undefined ? {} : { bytes }),
      headers: { ...(bytes === undefined ? {} : { 'content-type': 'application/x-tar' }), ...headers },
      signal,
    })
  }

  async #one<T>(path: string, query: Query = {}): Promise<T> {
    const [item] = await this.#list<T>(path, query)
    if (item !== undefined) return item
    throw new Failure('E_NOT_FOUND', `the node knows nothing about ${path}`)
  }

  async #list<Item>(path: string, query: Query = {}): Promise<readonly Item[]> {
    const { consistency, onMeta } = this.#options
    const ask = (how: string | null | undefined): Promise<unknown> =>
      this.#exchange({ method: 'GET', path: this.#path(path, { ...query, consistency: how }) })
    const first = await ask(consistency)
    // Another node may answer than took the write: what was done must not look undone.
    const isBehind = (metaOf(first)?.index ?? this.#written.index) < this.#written.index
    const body = isBehind ? await ask('linear') : first
    const meta = metaOf(body)
    if (meta !== null) onMeta?.(meta)
    return itemsOf<Item>(body)
  }

  async *#lines<T>(path: string, query: Query): AsyncGenerator<T> {
    const { readLines, send } = await import('./http.ts')
    const { target, signal } = this.#options
    const { consistency } = this.#options
    const response = await send(target, {
      method: 'GET',
      path: this.#path(path, { ...query, consistency }),
      signal,
    })
    try {
      yield* readLines(response) as AsyncGenerator<T>
    } finally {
      response.destroy()
    }
  }

  async #connect(path: string, body: unknown): Promise<Duplex> {
    const { connect } = await import('./http.ts')
    const { target, signal } = this.#options
    return connect(target, {
      method: 'POST',
      path: this.#path(path, {}),
      body,
      upgrade: SESSION_PROTOCOL,
      signal,
    })
  }

  async #write<T>(method: 'POST' | 'DELETE', path: string, body?: unknown, query: Query = {}): Promise<T> {
    const headers = { 'tutti-request-id': this.#options.requestId ?? randomUUID() }
    const answer = await this.#exchange({
      method,
      path: this.#path(path, query),
      headers,
      ...(method === 'POST' ? { body: body ?? {} } : {}),
    })
    const { index } = answer as { index?: number }
    this.#written.index = Math.max(this.#written.index, index ?? 0)
    return itemsOf<T>(answer)[0] as T
  }

  async #exchange(request: Omit<HttpRequest, 'signal'>): Promise<unknown> {
    const { readJson, send } = await import('./http.ts')
    const { target, signal } = this.#options
    return readJson(await send(target, { ...request, signal }))
  }

  #path(path: string, query: Query): string {
    return `/tutti/v1/${path}${searchOf({ ...query, node: this.#options.node })}`
  }
}

/** Each node speaks it. */
const ENGINE_VERSION = 'v1.41'

const searchOf = (query: Query): string => {
  const search = new URLSearchParams()
  for (const [key, value] of Object.entries(query)) {
    if (Array.isArray(value)) for (const each of value) search.append(key, each)
    else if (value !== null && value !== undefined) search.set(key, String(value))
  }
  const text = search.toString()
  return text === '' ? '' : `?${text}`
}
