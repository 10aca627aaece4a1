/** The settings of this node's engine. Clients read its drivers, registries and runtimes before they use them. */

import { readText } from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { callEngine } from './proxy.ts'

/** Limits how long an unresponsive engine can delay the response. */
const TIMEOUT_MS = 2_000

export type Fields = Readonly<Record<string, unknown>>

export type Component = { readonly Name: string; readonly Version: string; readonly Details?: Fields }

/** The settings of an unconfigured engine. Used on nodes without an engine, and for namespace-scoped callers. */
const DEFAULTS = {
  Images: 0,
  Driver: 'none',
  DriverStatus: [],
  Plugins: {
    Volume: ['local'],
    Network: ['bridge', 'host', 'null', 'overlay'],
    Authorization: null,
    Log: ['json-file'],
  },
  KernelMemoryTCP: true,
  Debug: false,
  NFd: 0,
  NGoroutines: 0,
  NEventsListener: 0,
  LoggingDriver: 'json-file',
  CgroupDriver: 'none',
  CgroupVersion: '2',
  OSVersion: '',
  IndexServerAddress: 'https://index.docker.io/v1/',
  RegistryConfig: {
    AllowNondistributableArtifactsCIDRs: [],
    AllowNondistributableArtifactsHostnames: [],
    InsecureRegistryCIDRs: ['127.0.0.0/8'],
    IndexConfigs: { 'docker.io': { Name: 'docker.io', Mirrors: [], Secure: true, Official: true } },
    Mirrors: [],
  },
  GenericResources: null,
  DockerRootDir: '',
  HttpProxy: '',
  HttpsProxy: '',
  NoProxy: '',
  Labels: [],
  ExperimentalBuild: false,
  Runtimes: { runc: { path: 'runc' } },
  DefaultRuntime: 'runc',
  LiveRestoreEnabled: false,
  Isolation: '',
  InitBinary: 'docker-init',
  ContainerdCommit: { ID: '', Expected: '' },
  RuncCommit: { ID: '', Expected: '' },
  InitCommit: { ID: '', Expected: '' },
  SecurityOptions: [],
} as const satisfies Fields

/**
 * Returns an empty object if this node has no engine, the engine does not respond, or the caller is namespace-scoped.
 */
const queryLocal = async (deps: DockerDeps, request: ApiRequest, path: string): Promise<Fields> => {
  const { engine } = deps
  if (engine === undefined || request.caller.namespace !== null) return {}
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(TIMEOUT_MS)])
  try {
    const { status, body } = await callEngine(engine, { ...request, signal }, { path })
    const text = await readText(body)
    return status === 200 ? JSON.parse(text) : {}
  } catch (thrown) {
    request.signal.throwIfAborted()
    if (thrown instanceof Failure || signal.aborted) return {}
    throw thrown
  }
}

/** Returns the engine's response to `GET /info`, merged over the defaults. */
export const settingsOfEngine = async (deps: DockerDeps, request: ApiRequest): Promise<Fields> => ({
  ...DEFAULTS,
  ...(await queryLocal(deps, request, '/info')),
})

/** Returns the components that the engine lists in `GET /version`. */
export const componentsOfEngine: Act<[], readonly Component[]> = async (deps, request) => {
  const { Components = [] } = await queryLocal(deps, request, '/version')
  return (Components as readonly Component[]).map(each =>
    each.Name === 'Engine' ? { ...each, Name: 'Docker' } : each,
  )
}
