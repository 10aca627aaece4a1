/** `kubectl logs`: the output of one container as text. */
import type { Pod } from '../../../../../../../scheduler/index.ts'
import type { LogsInput } from '../../../../../../api/operations/logs.ts'
import type { PodLogLine } from '../../../../../../api/operations/pod-logs.ts'
import type { ApiRequest } from '../../../../../../api/requests/request.ts'
import { badRequest, invalid } from '../../../../core/errors.ts'
import { type KubernetesDeps, kindNames, type Subresource } from '../../../../core/kind.ts'
import { forbiddenField, invalidValue, problemsIn } from '../../../../validation/problems.ts'
import { boolOf, integerOf } from '../parameters.ts'
import { containerOfRequest, podOfRequest } from '../target.ts'

type LogOptions = {
  readonly follow: boolean
  readonly isPrevious: boolean
  readonly timestamps: boolean
  /** Null: all. */
  readonly tail: number | null
  readonly sinceMs: number
  /** The output is cut there. */
  readonly bytesMax: number
}

const NAMES = kindNames('v1', 'PodLogOptions', { plural: 'pods' })

/** Throws 400 and 422. */
export const logOptionsOf = (request: ApiRequest, podName: string, nowMs: number): LogOptions => {
  const { sinceTime } = request.query
  const [tail, bytesMax, sinceSeconds] = [
    integerOf(request, 'tailLines'),
    integerOf(request, 'limitBytes'),
    integerOf(request, 'sinceSeconds'),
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
    follow: boolOf(request, 'follow'),
    isPrevious: boolOf(request, 'previous'),
    timestamps: boolOf(request, 'timestamps'),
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
      const options = logOptionsOf(request, name, clock.wallMs())
      const pod = podOfRequest(deps, request, params)
      const container = containerOfRequest(gateway.state(), request, params, pod)
      checkOutput(pod, container, name, options)
      const { follow, tail, isPrevious } = options
      const sinceMs = Math.max(options.sinceMs, isPrevious ? 0 : startOfOutput(pod, container))
      const target: LogsInput['target'] = { pods: () => [pod], isOnePod: true }
      // A run that has ended gets no more lines.
      const input = { target, container, tail, sinceMs, isPrevious, follow: follow && !isPrevious }
      const lines = await operations.logs.read.run(request, input)
      return { status: 200, headers: { 'content-type': 'text/plain' }, body: textOf(lines, options) }
    },
  }
}

/** Output may be older than the time at which the runtime notes the start. Restarts are further apart. */
const EARLY_MS_MAX = 500

/** Kubernetes shows only the present run of a container, or the last one. */
export const startOfOutput = ({ containers }: Pick<Pod, 'containers'>, container: string): number => {
  const { restarts = 0, startedAtMs = 0 } = containers.find(({ name }) => name === container) ?? {}
  return restarts === 0 ? 0 : Math.max(0, startedAtMs - EARLY_MS_MAX)
}

/** Throws 400 while there can be no output. */
const checkOutput = (pod: Pod, container: string, podName: string, { isPrevious }: LogOptions): void => {
  const status = pod.containers.find(({ name }) => name === container)
  const hasRestarted = (status?.restarts ?? pod.restarts) > 0
  if (isPrevious && !hasRestarted)
    throw badRequest(`previous terminated container "${container}" in pod "${podName}" not found`)
  if ((status === undefined || status.state === 'waiting') && !hasRestarted)
    throw badRequest(`container "${container}" in pod "${podName}" is waiting to start: ContainerCreating`)
}

async function* textOf(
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
