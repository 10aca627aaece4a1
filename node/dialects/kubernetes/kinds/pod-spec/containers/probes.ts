/** Translates a container's probes and lifecycle hooks. Pure. */
import type { ContainerSpec, HealthCheck, Hook } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../../../api/manifests/json.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'
import { type ProbedPorts, portNumberOf } from './ports.ts'

const PERIOD_SECONDS = 10
const TIMEOUT_SECONDS = 1
const FAILURES = 3

type ProbeRequest =
  | Pick<HealthCheck & { readonly type: 'http' }, 'type' | 'path' | 'port' | 'tls' | 'headers'>
  | Pick<HealthCheck & { readonly type: 'tcp' }, 'type' | 'port'>
  | Pick<HealthCheck & { readonly type: 'exec' }, 'type' | 'command'>
  | Pick<HealthCheck & { readonly type: 'grpc' }, 'type' | 'port' | 'service'>

const readRequest = (fields: DocumentReader, ports: ProbedPorts): ProbeRequest | null => {
  if (fields.has('exec')) return { type: 'exec', command: fields.map('exec').texts('command') }
  if (fields.has('tcpSocket')) return { type: 'tcp', port: ports.nameOf(fields.map('tcpSocket')) }
  if (fields.has('grpc')) {
    const grpc = fields.map('grpc')
    return { type: 'grpc', port: ports.nameOf(grpc), service: grpc.text('service', '') }
  }
  if (!fields.has('httpGet')) return null
  const http = fields.map('httpGet')
  const headers = http.maps('httpHeaders').map(header => [header.text('name'), header.text('value', '')])
  return {
    type: 'http',
    path: http.text('path', '') || '/',
    port: ports.nameOf(http),
    ...(http.text('scheme', '') === 'HTTPS' ? { tls: true } : {}),
    ...(headers.length > 0 ? { headers: Object.fromEntries(headers) as Record<string, string> } : {}),
  }
}

/** Null if the container has no such probe. */
export const readProbe = (
  container: DocumentReader,
  name: string,
  ports: ProbedPorts,
): HealthCheck | null => {
  const fields = container.map(name)
  const request = readRequest(fields, ports)
  if (request === null) return null
  const successes = fields.number('successThreshold', 0)
  return {
    ...request,
    intervalMs: (fields.number('periodSeconds', 0) || PERIOD_SECONDS) * 1_000,
    timeoutMs: (fields.number('timeoutSeconds', 0) || TIMEOUT_SECONDS) * 1_000,
    startPeriodMs: 0,
    threshold: fields.number('failureThreshold', 0) || FAILURES,
    ...(name === 'livenessProbe' ? { delaysReadiness: false as const } : {}),
    ...omitUnset({
      initialDelayMs: fields.number('initialDelaySeconds', 0) * 1_000,
      successThreshold: successes === 1 ? 0 : successes,
    }),
  }
}

const writeRequest = (check: HealthCheck, container: ContainerSpec): JsonMap => {
  switch (check.type) {
    case 'exec':
      return { exec: { command: check.command } }
    case 'tcp':
      return { tcpSocket: { port: portNumberOf(container, check.port) } }
    case 'grpc':
      return {
        grpc: omitEmpty({
          port: portNumberOf(container, check.port),
          service: omitDefault(check.service, ''),
        }),
      }
    case 'http':
      return {
        httpGet: omitEmpty({
          path: omitDefault(check.path, '/'),
          port: portNumberOf(container, check.port),
          scheme: check.tls ? 'HTTPS' : null,
          httpHeaders: Object.entries(check.headers ?? {}).map(([name, value]) => ({ name, value })),
        }),
      }
  }
}

const secondsOf = (ms: number): number => Math.max(1, Math.round(ms / 1_000))

export const writeProbe = (
  check: HealthCheck | null | undefined,
  container: ContainerSpec,
): JsonMap | null =>
  // A report-only health check never restarts the container, so it is not rendered as a liveness probe.
  check == null || check.onFailure === 'report'
    ? null
    : omitEmpty({
        ...writeRequest(check, container),
        initialDelaySeconds: check.initialDelayMs === undefined ? null : secondsOf(check.initialDelayMs),
        periodSeconds: omitDefault(secondsOf(check.intervalMs), PERIOD_SECONDS),
        timeoutSeconds: omitDefault(secondsOf(check.timeoutMs), TIMEOUT_SECONDS),
        successThreshold: omitDefault(check.successThreshold ?? 1, 1),
        failureThreshold: omitDefault(check.threshold, FAILURES),
      })

type Hooks = NonNullable<ContainerSpec['hooks']>

const readHook = (lifecycle: DocumentReader, name: string, ports: ProbedPorts): Hook | null => {
  const fields = lifecycle.map(name)
  if (fields.has('exec')) return { command: fields.map('exec').texts('command') }
  if (fields.has('sleep')) return { sleepMs: fields.map('sleep').number('seconds', 0) * 1_000 }
  if (!fields.has('httpGet')) return null
  const http = fields.map('httpGet')
  if (http.text('scheme', '') === 'HTTPS')
    throw new Failure('E_INVALID', `lifecycle.${name}.httpGet.scheme must be HTTP`)
  return { port: ports.nameOf(http), path: http.text('path', '') || '/' }
}

export const readHooks = (container: DocumentReader, ports: ProbedPorts): Hooks => {
  const lifecycle = container.map('lifecycle')
  return omitUnset({
    postStart: readHook(lifecycle, 'postStart', ports),
    preStop: readHook(lifecycle, 'preStop', ports),
  })
}

const writeHook = (hook: Hook | undefined, container: ContainerSpec): JsonMap | null => {
  if (hook === undefined) return null
  if ('command' in hook) return { exec: { command: hook.command } }
  if ('sleepMs' in hook) return { sleep: { seconds: Math.round(hook.sleepMs / 1_000) } }
  return {
    httpGet: omitEmpty({ path: omitDefault(hook.path, '/'), port: portNumberOf(container, hook.port) }),
  }
}

export const writeHooks = (container: ContainerSpec): JsonMap =>
  omitEmpty({
    postStart: writeHook(container.hooks?.postStart, container),
    preStop: writeHook(container.hooks?.preStop, container),
  })
