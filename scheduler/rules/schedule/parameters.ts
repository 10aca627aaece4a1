/** Parameterized runs: validates the parameters of a run, and builds the run's workload from its template. */
import type { WorkloadSpec } from '../../model/workload.ts'

type Parameters = Readonly<Record<string, string>>

/** Returns an error if a parameter is unknown or a required one is missing, or else null. */
export const validateParameters = (
  { name, parameters = {} }: WorkloadSpec,
  given: Parameters,
): string | null => {
  const known = Object.keys(parameters)
  const unknown = Object.keys(given).find(key => !Object.hasOwn(parameters, key))
  if (unknown !== undefined)
    return `${name} has no parameter ${unknown}; ${known.length === 0 ? 'it takes none' : `it takes ${known.join(', ')}`}`
  const missing = known.filter(key => parameters[key] === null && !Object.hasOwn(given, key))
  return missing.length === 0 ? null : `${name} needs ${missing.map(key => `${key}=…`).join(' ')}`
}

/** Builds the spec of one run. Its containers get the parameters as environment variables. */
export const specOfRun = (template: WorkloadSpec, name: string, given: Parameters): WorkloadSpec => {
  const { schedule: _schedule, parameters = {}, ...spec } = template
  const variables: Record<string, string> = {}
  for (const [key, value] of Object.entries({ ...parameters, ...given }))
    if (value !== null) variables[key] = value
  const containers = spec.pod.containers.map(container => ({
    ...container,
    env: { ...container.env, ...variables },
  }))
  return { ...spec, name, pod: { ...spec.pod, containers } }
}
