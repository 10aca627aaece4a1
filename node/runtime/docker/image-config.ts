/** What the node takes from the configuration of an image: its HEALTHCHECK, and the ports of its EXPOSE. */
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
/** The ports go to the log, and `EXPOSE 1-65535` is valid. */
const EXPOSED_PORTS_MAX = 16
const PORT_MAX = 65_535

/** Empty for a missing image: the creation of the container reports that. */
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
    throw failureOfRefusal(thrown, `describe the image ${image}`)
  }
}

const fetchDockerConfig = async (engine: Engine, image: string): Promise<ImageConfig> =>
  ((await inspectImage(engine, image)).Config as ImageConfig | null) ?? {}

/** Podman tells the health check only in its own API. */
const fetchPodmanConfig = async (engine: Engine, image: string): Promise<ImageConfig> => {
  type Inspected = { readonly Config?: ImageConfig | null; readonly Healthcheck?: Healthcheck }
  const { Config, Healthcheck } = await engine.call('describe an image', abortSignal =>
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
  const [type, ...words] = check?.Test ?? []
  if (!check || words.length === 0 || (type !== 'CMD' && type !== 'CMD-SHELL')) return null
  const ms = (nanos = 0): number => Math.max(0, Math.ceil(nanos / NANOS_PER_MS))
  return {
    command: type === 'CMD' ? words : [...(Shell?.length ? Shell : SHELL_DEFAULT), ...words],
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

/** The run with the image's only port in place of the default, for its variables, its probes and the ports of its node. */
export const withExposedPort = (run: ContainerRun, { exposedPorts }: ImageFacts): ContainerRun => ({
  ...run,
  ports: withImagePort(run.ports, exposedPorts),
  pod: { ...run.pod, ports: withImagePort(run.pod.ports, exposedPorts) },
})

/** Podman validates the times of a disabled check, too. */
const DISABLED = { Test: ['NONE'], Interval: 30e9, Timeout: 30e9, Retries: 3 }

/**
 * Keeps the facts on the container, where a restarted node finds them. The agent decides whether the check runs, so the engine must not run
 * it. A kept container retains the check, because `docker commit` would copy `NONE` into the new image.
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
