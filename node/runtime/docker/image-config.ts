/** Reads an image's HEALTHCHECK and EXPOSE settings, and applies them to a container. */
import type { ContainerCreateOptions } from 'dockerode'
import { withImagePort } from '../../../scheduler/index.ts'
import { inspectImage, request } from '../engine/calls.ts'
import { type Engine, failureOfRefusal, isStatus } from '../engine/client.ts'
import type { ContainerRun, ImageFacts, ImageHealth } from '../runtime.ts'
import { LABEL } from './containers.ts'

/** Times are in nanoseconds. */
type Healthcheck = {
  readonly Test?: readonly string[] | null
  readonly Interval?: number
  readonly Timeout?: number
  readonly StartPeriod?: number
  readonly StartInterval?: number
  readonly Retries?: number
}

type ImageConfig = {
  readonly Healthcheck?: Healthcheck | null
  readonly Shell?: readonly string[] | null
  readonly ExposedPorts?: Readonly<Record<string, unknown>> | null
}

const NANOS_PER_MS = 1_000_000
const SHELL_DEFAULT = ['/bin/sh', '-c']
/** Capped because the ports are written to the Raft log, and `EXPOSE 1-65535` is valid. */
const EXPOSED_PORTS_MAX = 16
const PORT_MAX = 65_535

/** Returns no facts for a missing image. Creating the container reports that error. */
export const fetchImageFacts = async (
  engine: Engine,
  image: string,
  { pod }: ContainerRun,
  { isPodman = false }: { readonly isPodman?: boolean },
): Promise<ImageFacts> => {
  try {
    const config = await (isPodman ? fetchPodmanConfig(engine, image) : fetchDockerConfig(engine, image))
    const health = readHealth(config)
    return {
      ...(health === null ? {} : { health }),
      ...(pod.takesImagePort ? { exposedPorts: readTcpPorts(config) } : {}),
    }
  } catch (thrown) {
    if (isStatus(thrown, 404)) return {}
    throw failureOfRefusal(thrown, `inspect the image ${image}`)
  }
}

const fetchDockerConfig = async (engine: Engine, image: string): Promise<ImageConfig> =>
  ((await inspectImage(engine, image)).Config as ImageConfig | null) ?? {}

/** Podman reports the health check only in its own libpod API. */
const fetchPodmanConfig = async (engine: Engine, image: string): Promise<ImageConfig> => {
  type Inspected = { readonly Config?: ImageConfig | null; readonly Healthcheck?: Healthcheck }
  const { Config, Healthcheck } = await engine.call('inspect an image', abortSignal =>
    request<Inspected>(engine, {
      path: `/libpod/images/${image}/json`,
      statusCodes: { 200: true, 404: 'no such image' },
      abortSignal,
    }),
  )
  return { ...Config, ...(Healthcheck === undefined ? {} : { Healthcheck }) }
}

/** Null for `NONE`, and for an image without a check. */
const readHealth = ({ Healthcheck: check, Shell }: ImageConfig): ImageHealth | null => {
  const [type, ...args] = check?.Test ?? []
  if (!check || args.length === 0 || (type !== 'CMD' && type !== 'CMD-SHELL')) return null
  const ms = (nanos = 0): number => Math.max(0, Math.ceil(nanos / NANOS_PER_MS))
  return {
    command: type === 'CMD' ? args : [...(Shell?.length ? Shell : SHELL_DEFAULT), ...args],
    intervalMs: ms(check.Interval),
    timeoutMs: ms(check.Timeout),
    startPeriodMs: ms(check.StartPeriod),
    startIntervalMs: ms(check.StartInterval),
    threshold: Math.max(0, check.Retries ?? 0),
  }
}

const readTcpPorts = ({ ExposedPorts }: ImageConfig): readonly number[] => {
  const ports = Object.keys(ExposedPorts ?? {}).map(key => Number(/^(\d+)(?:\/tcp)?$/i.exec(key)?.[1]))
  return [...new Set(ports.filter(port => port >= 1 && port <= PORT_MAX))]
    .sort((a, b) => a - b)
    .slice(0, EXPOSED_PORTS_MAX)
}

/**
 * If the image exposes exactly one port, replaces the default port with it in the run's environment variables, probes
 * and host port mappings.
 */
export const withExposedPort = (run: ContainerRun, { exposedPorts }: ImageFacts): ContainerRun => ({
  ...run,
  ports: withImagePort(run.ports, exposedPorts),
  pod: { ...run.pod, ports: withImagePort(run.pod.ports, exposedPorts) },
})

/** A disabled health check. It has durations because Podman validates them anyway. */
const DISABLED = { Test: ['NONE'], Interval: 30e9, Timeout: 30e9, Retries: 3 }

/**
 * Stores the facts in a label, where a restarted daemon finds them. Disables the engine's health check, because the
 * node's agent decides whether it runs. A kept (reused) container retains the check, because `docker commit` would copy
 * `NONE` into the new image.
 */
export const withImageFacts = (
  options: ContainerCreateOptions,
  { pod }: ContainerRun,
  facts: ImageFacts,
): ContainerCreateOptions => ({
  ...options,
  Labels: { ...options.Labels, [LABEL.image]: JSON.stringify(facts) },
  ...(facts.health === undefined || pod.keepsContainers ? {} : { Healthcheck: DISABLED }),
})
