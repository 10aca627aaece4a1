/** A node with its real HTTP server and a fake container engine with one image, for tests of Docker's API. */
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import type { EngineProxy, EngineRequest } from '../../../../node/runtime/engine-proxy.ts'
import { type ApiCluster, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type RequestOptions } from '../../../harness/api/client.ts'
import { AT_MS, nodeFacts } from '../../../harness/api/world.ts'

/** An image in the format of API 1.41. */
const IMAGE = {
  Id: `sha256:${'1'.repeat(64)}`,
  RepoTags: ['busybox:latest'],
  RepoDigests: [],
  Parent: '',
  Comment: 'from a file',
  Created: '2026-01-01T00:00:00Z',
  Container: 'abc',
  ContainerConfig: { Cmd: null },
  DockerVersion: '',
  Author: '',
  Config: {
    Hostname: '',
    Tty: false,
    User: '',
    Cmd: ['sh'],
    Env: ['PATH=/bin'],
    Volumes: null,
    Labels: null,
  },
  Architecture: 'amd64',
  Os: 'linux',
  Size: 1_000,
  VirtualSize: 1_000,
}
const LISTED = { ...IMAGE, Created: 1, Containers: -1, SharedSize: 0, Labels: null }

const PULLED = { status: 'Status: Downloaded newer image' }

const RESPONSES: readonly (readonly [path: RegExp, document: unknown])[] = [
  [/^\/images\/json/, [LISTED, { ...LISTED, Id: `sha256:${'2'.repeat(64)}`, RepoTags: null }]],
  [/^\/images\/(busybox(:latest)?|(first|second):1|sha256:1+)\/json/, IMAGE],
  [/^\/system\/df/, { LayersSize: 2_000, Images: [LISTED], Containers: [], Volumes: [], BuildCache: [] }],
  [
    /^\/info/,
    {
      Runtimes: { runc: { path: 'runc', status: {} } },
      RuncCommit: { ID: 'r1' },
      Containerd: { Address: '/run/c.sock' },
      FirewallBackend: { Driver: 'iptables' },
    },
  ],
  [/^\/version/, { Components: [] }],
  [/^\/build\?/, { aux: { ID: IMAGE.Id } }],
  [/^\/images\/create/, PULLED],
  [/^\/images\/busybox(:latest)?\/push/, PULLED],
  [/^\/images\/busybox:latest$/, [{ Deleted: IMAGE.Id }]],
  [/^\/networks\?/, [{ Name: 'tutti-c1-in-engine' }]],
]

export type DockerCluster = ApiCluster & {
  /** The requests that the engine received. */
  readonly engineRequests: readonly EngineRequest[]
  /** `path` includes the API version prefix, if any. */
  call(path: string, sent?: RequestOptions): Promise<ApiResponse>
  get<Value = JsonMap>(path: string): Promise<Value>
}

/** A fake engine that appends each request to `requests`. */
export const engineWithImage = (requests: EngineRequest[] = []): EngineProxy => ({
  async ask(request) {
    requests.push(request)
    const [, document] = RESPONSES.find(([path]) => path.test(request.path)) ?? []
    const body = [Buffer.from(JSON.stringify(document ?? { message: 'no such thing' }))]
    const headers = { 'content-type': 'application/json' }
    const status = request.path.includes('/tag?') ? 201 : document === undefined ? 404 : 200
    return { status, headers, body: ReadableStream.from(body) }
  },
  openBuildSession: async () => null,
})

export const startDockerCluster = async (): Promise<DockerCluster> => {
  const engineRequests: EngineRequest[] = []
  const engine = engineWithImage(engineRequests)
  const cluster = await startApiCluster(['ash'], {
    engine,
    // Commits each audit event immediately, without batching.
    note: event =>
      void cluster.world.log.commit({
        type: 'audit/Note',
        atMs: AT_MS,
        node: nodeFacts('ash').id,
        notes: [{ ...event, seenAtMs: AT_MS }],
      }),
  })
  cluster.world.log.commit({
    type: 'node/Update',
    node: { ...nodeFacts('ash'), runtime: 'docker' },
    atMs: AT_MS,
  })
  const call = (path: string, sent?: RequestOptions): Promise<ApiResponse> => ask(cluster.local, path, sent)
  return {
    ...cluster,
    engineRequests,
    call,
    async get<Value>(path: string) {
      const response = await call(path)
      if (response.status !== 200) throw new Error(`${path}: ${response.status} ${response.text}`)
      return response.json<Value>()
    },
  }
}

/** Creates a container. Returns its id. */
export const create = async (
  cluster: DockerCluster,
  name: string,
  body: object = {},
  version = '',
): Promise<string> => {
  const response = await cluster.call(`${version}/containers/create?name=${name}`, {
    method: 'POST',
    body: { Image: 'busybox', ...body },
  })
  if (response.status !== 201) throw new Error(`${name}: ${response.status} ${response.text}`)
  return response.json<{ readonly Id: string }>().Id
}
