/** The pod subresource `log` (`kubectl logs`): streams one container's output as plain text. */
import type { Pod } from '../../../../../../../scheduler/index.ts'
import type { LogsInput } from '../../../../../../api/operations/logs.ts'
import type { PodLogLine } from '../../../../../../api/operations/pod-logs.ts'
import type { ApiRequest } from '../../../../../../api/requests/request.ts'
import { badRequest, invalid } from '../../../../core/errors.ts'
import { type KubernetesDeps, kindNames, type Subresource } from '../../../../core/kind.ts'
import { forbiddenField, invalidValue, problemsIn } from '../../../../validation/problems.ts'
import { parseBool, parseInteger } from '../parameters.ts'
import { containerOfRequest, podOfRequest } from '../target.ts'

type LogOptions = {
  readonly follow: boolean
  readonly isPrevious: boolean
  readonly timestamps: boolean
  /** The number of trailing lines, or null for all lines. */
  readonly tail: number | null
  readonly sinceMs: number
  /** The output is truncated after this many bytes. */
  readonly bytesMax: number
}

const NAMES = kindNames('v1', 'PodLogOptions', { plural: 'pods' })

/** Parses the query parameters. Throws 400 or 422 if they are invalid. */
export const parseLogOptions = (request: ApiRequest, podName: string, nowMs: number): LogOptions => {
  const { sinceTime } = request.query
  const [tail, bytesMax, sinceSeconds] = [
    parseInteger(request, 'tailLines'),
    parseInteger(request, 'limitBytes'),
    parseInteger(request, 'sinceSeconds'),
  ]
  const sinceTimeMs = sinceTime === undefined ? null : Date.parse(sinceTime)
  if (Number.isNaN(sinceTimeMs))
    throw badRequest(`parsing time ${JSON.stringify(sinceTime)} as "2006-01-02T15:04:05Z07:00"`)
  const problems = problemsIn(
    tail !== null && tail < 0 && invalidValue('tailLines', tail, 'must be greater than or equal to 0'),
    bytesMax !== null && bytesMax < 1 && invalidValue('limitBytes', bytesMax, 'must be greater than 0'),
    sinceSeconds !== null &&
      (sinceTimeMs !== null
        ? forbiddenField('', 'at most one of `sinceTime` or `sinceSeconds` may be specified')
        : sinceSeconds < 1 && invalidValue('sinceSeconds', sinceSeconds, 'must be greater than 0')),
  )
  if (problems.length > 0) throw invalid(NAMES, podName, problems)
  return {
    follow: parseBool(request, 'follow'),
    isPrevious: parseBool(request, 'previous'),
    timestamps: parseBool(request, 'timestamps'),
    tail,
    sinceMs: sinceTimeMs ?? (sinceSeconds === null ? 0 : nowMs - sinceSeconds * 1_000),
    bytesMax: bytesMax ?? Number.POSITIVE_INFINITY,
  }
}

export const logStream = (deps: KubernetesDeps): Subresource => {
  const { gateway, clock, operations } = deps
  return {
    name: 'log',
    method: 'GET',
    verb: 'get',
    access: operations.logs.read.access,
    async handler(request, params) {
      const { name = '' } = params
      const options = parseLogOptions(request, name, clock.wallMs())
      const pod = podOfRequest(deps, request, params)
      const container = containerOfRequest(gateway.state(), request, params, pod)
      checkOutput(pod, container, name, options)
      const { follow, tail, isPrevious } = options
      const sinceMs = Math.max(options.sinceMs, isPrevious ? 0 : startOfOutput(pod, container))
      const target: LogsInput['target'] = { pods: () => [pod], isOnePod: true }
      // A previous run gets no new lines, so there is nothing to follow.
      const input = { target, container, tail, sinceMs, isPrevious, follow: follow && !isPrevious }
      const lines = await operations.logs.read.run(request, input)
      return { status: 200, headers: { 'content-type': 'text/plain' }, body: encodeLines(lines, options) }
    },
  }
}

/** Output can predate the start time that the runtime records by this much. Restarts are further apart. */
const EARLY_MS_MAX = 500

/** The time at which the container's latest run began. Kubernetes shows only the logs of one run. */
export const startOfOutput = ({ containers }: Pick<Pod, 'containers'>, container: string): number => {
  const { restarts = 0, startedAtMs = 0 } = containers.find(({ name }) => name === container) ?? {}
  return restarts === 0 ? 0 : Math.max(0, startedAtMs - EARLY_MS_MAX)
}

/** Throws 400 if the requested run has not started or does not exist. */
const checkOutput = (pod: Pod, container: string, podName: string, { isPrevious }: LogOptions): void => {
  const status = pod.containers.find(({ name }) => name === container)
  const hasRestarted = (status?.restarts ?? pod.restarts) > 0
  if (isPrevious && !hasRestarted)
    throw badRequest(`previous terminated container "${container}" in pod "${podName}" not found`)
  if ((status === undefined || status.state === 'waiting') && !hasRestarted)
    throw badRequest(`container "${container}" in pod "${podName}" is waiting to start: ContainerCreating`)
}

async function* encodeLines(
  lines: AsyncIterable<PodLogLine>,
  { timestamps, bytesMax }: Pick<LogOptions, 'timestamps' | 'bytesMax'>,
): AsyncGenerator<Uint8Array> {
  let left = bytesMax
  for await (const { at, stream, line } of lines) {
    const text = stream === 'gap' ? `tutti: lines are missing: ${line}` : line
    const bytes = Buffer.from(`${timestamps ? `${at} ` : ''}${text}\n`).subarray(0, left)
    left -= bytes.byteLength
    yield bytes
    if (left === 0) return
  }
}
