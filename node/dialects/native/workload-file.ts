/**
 * Parses a workload file into a spec: validates it strictly and fills in defaults. Pure, so that the CLI and the API
 * share it.
 */

import type { z } from 'zod'
import { type PodTemplate, type Problem, validateSpec, type WorkloadSpec } from '../../../scheduler/index.ts'
import { omitUndefined } from '../../api/manifests/json.ts'
import { nearest } from '../../api/manifests/nearest.ts'
import { formatValue } from '../../api/manifests/quantities.ts'
import { asFile, FILE_NAMES } from './manifest/as-file.ts'
import { completeBatch } from './manifest/batch-fields.ts'
import { changesOf, IN_FULL } from './manifest/changes.ts'
import { completeContainers } from './manifest/container-fields.ts'
import { withOtherFields } from './manifest/other-fields.ts'
import { completePlace } from './manifest/place-fields.ts'
import { filled, type Report } from './manifest/readers.ts'
import { completeService, completeSleep, withServicePorts } from './manifest/service-fields.ts'
import { completeSites, withSitePorts } from './manifest/site-fields.ts'
import { completeChange, completeUpdate, withDefaultOrder } from './manifest/update-fields.ts'
import { completeVolumePolicies, onMount } from './manifest/volume-policy-fields.ts'
import {
  FIELDS,
  fieldKind,
  patternOf,
  type WorkloadFields,
  workloadFields,
} from './manifest/workload-fields.ts'

export { asFile, changesOf, fieldKind, IN_FULL, withOtherFields }

/** The size limit of a workload file or request body. */
export const WORKLOAD_BYTES_MAX = 1024 * 1024
export const DEPTH_MAX = 32
export const VALUES_MAX = 20_000
const ISSUES_MAX = 20
const NAME_SHOWN_MAX = 128
const FORBIDDEN_KEYS = new Set(['__proto__', 'constructor', 'prototype'])

export type Issue = {
  readonly path: readonly (string | number)[]
  /** The error at `path`, such as `must be an integer from 0 to 9, got "lots"`. */
  readonly message: string
  readonly guess?: string
  /** The error concerns the field's name, not its value. */
  readonly isName?: true
}

export type ParsedWorkload =
  | { readonly ok: true; readonly spec: WorkloadSpec }
  | { readonly ok: false; readonly issues: readonly Issue[] }

/** Formats a path such as `pod.containers[0].image`. The empty path is `workload`. */
export const pathText = (path: Issue['path']): string => {
  if (path.length === 0) return 'workload'
  const names = path.map(part =>
    typeof part === 'number' ? `[${part}]` : `.${part.slice(0, NAME_SHOWN_MAX)}`,
  )
  return names.join('').replace(/^\./, '')
}

/** Formats an issue as one line, with its "did you mean" suggestion. */
export const issueText = (issue: Issue): string =>
  `${pathText(issue.path)}: ${issue.message}${issue.guess === undefined ? '' : ` — did you mean "${issue.guess}"?`}`

/**
 * Validates a value parsed from YAML or JSON, in either file or spec format. Returns at most 20 issues. Never throws,
 * whatever the value.
 */
export const parseWorkload = (value: unknown): ParsedWorkload => {
  const hostile = findHostile(value)
  if (hostile !== null) return { ok: false, issues: [hostile] }
  const file = asFile(value)
  const parsed = workloadFields.safeParse(file)
  if (!parsed.success) {
    const issues = parsed.error.issues.flatMap(issue => convertIssue(issue, file, []))
    return { ok: false, issues: issues.slice(0, ISSUES_MAX) }
  }
  const issues: Issue[] = []
  const spec = withDefaultOrder(complete(parsed.data, issues), parsed.data.update)
  if (issues.length === 0)
    issues.push(...validateSpec(spec).map(problem => issueOfProblem(onMount(problem, spec))))
  return issues.length === 0 ? { ok: true, spec } : { ok: false, issues: issues.slice(0, ISSUES_MAX) }
}

const issueOfProblem = (problem: Problem): Issue => ({
  path: (problem.path.replace(/(mounts\[\d+\])\.source/, '$1').match(/[^.[\]]+/g) ?? []).map(part =>
    /^\d+$/.test(part) ? Number(part) : (FILE_NAMES[part] ?? part),
  ),
  message: problem.message,
})

/**
 * Rejects excessive depth or size, NUL characters and prototype-polluting keys before schema validation. A YAML alias
 * bomb is counted as if expanded.
 */
const findHostile = (value: unknown): Issue | null => {
  let count = 0
  /** The current position of `visit`. It is mutated, so each issue copies it. */
  const path: (string | number)[] = []
  const visit = (part: unknown): Issue | null => {
    if (++count > VALUES_MAX) return { path: [], message: `has more than ${VALUES_MAX} values` }
    if (typeof part === 'string' && part.includes('\0'))
      return { path: [...path], message: 'must not contain a NUL character' }
    if (typeof part !== 'object' || part === null) return null
    if (path.length >= DEPTH_MAX)
      return { path: path.slice(0, 4), message: `is nested deeper than ${DEPTH_MAX} levels` }
    const isList = Array.isArray(part)
    for (const key of Object.keys(part)) {
      path.push(isList ? Number(key) : key)
      if (FORBIDDEN_KEYS.has(key))
        return { path: [...path], message: 'is a name that is never allowed', isName: true }
      const found = visit((part as Record<string, unknown>)[key])
      if (found !== null) return found
      path.pop()
    }
    return null
  }
  return visit(value)
}

const valueAt = (value: unknown, path: Issue['path']): unknown =>
  path.reduce<unknown>(
    (part, key) =>
      typeof part === 'object' && part !== null ? (part as Record<string | number, unknown>)[key] : undefined,
    value,
  )

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  object: 'a map',
  record: 'a map',
  array: 'a list',
  boolean: 'true or false',
  number: 'a number',
}

const withGuess = (issue: Issue, guess: string | null): Issue =>
  guess === null ? issue : { ...issue, guess }

const convertIssue = (issue: z.core.$ZodIssue, value: unknown, above: Issue['path']): Issue[] => {
  const path = [...above, ...issue.path.map(part => (typeof part === 'symbol' ? String(part) : part))]
  const got = valueAt(value, path)
  switch (issue.code) {
    case 'unrecognized_keys': {
      const known = FIELDS[patternOf(path)] ?? []
      return issue.keys
        .slice(0, ISSUES_MAX)
        .map(key =>
          withGuess(
            { path: [...path, key], message: 'is not a known field', isName: true },
            nearest(key, known),
          ),
        )
    }
    case 'invalid_value': {
      const message = `must be ${issue.values
        .map(String)
        .join(', ')
        .replace(/, ([^,]*)$/, ' or $1')}, got ${formatValue(got)}`
      return [
        withGuess(
          { path, message },
          typeof got === 'string' ? nearest(got.toLowerCase(), issue.values.map(String)) : null,
        ),
      ]
    }
    case 'invalid_union': {
      // Report the union branch that matches the value's type, which is the branch without a top-level type error.
      const matching = issue.errors.find(branch =>
        branch.every(inner => inner.path.length > 0 || inner.code !== 'invalid_type'),
      )
      return (matching ?? issue.errors[0] ?? []).flatMap(inner => convertIssue(inner, value, path))
    }
    case 'invalid_type':
      if (got === undefined) return [{ path, message: 'is missing' }]
      return [
        { path, message: `must be ${TYPE_NAMES[issue.expected] ?? issue.expected}, got ${formatValue(got)}` },
      ]
    case 'too_small':
      return [{ path, message: `must have a length of at least ${issue.minimum}` }]
    case 'too_big':
      return [{ path, message: `must have a length of at most ${issue.maximum}` }]
    default:
      return [
        {
          path,
          message: got === undefined && issue.message.endsWith('got nothing') ? 'is missing' : issue.message,
        },
      ]
  }
}

const complete = (fields: WorkloadFields, issues: Issue[]): WorkloadSpec => {
  const isTemplate = fields.schedule !== undefined || fields.parameters !== undefined
  const kind = fields.kind ?? (isTemplate ? 'batch' : 'service')
  const { sites = [] } = fields
  const complain: Report = (path, error) => {
    issues.push({ path, ...error })
  }
  const { service, positions } = withSitePorts(sites, fields.service ?? {}, {
    containers: fields.pod.containers,
    complain,
  })
  const containers = [...withServicePorts(fields.pod.containers, service)]
  const pod = completePod({ ...fields.pod, containers }, issues)
  const ports = pod.containers.flatMap(container => container.ports)
  const reached = completeService(service, ports, complain)
  return {
    name: fields.name,
    kind,
    count: fields.count?.most ?? 1,
    pod,
    place: completePlace(fields.place),
    restart: {
      policy: fields.restart?.policy ?? (kind === 'batch' ? 'on-failure' : 'always'),
      backoffMs: fields.restart?.backoff ?? 500,
      backoffMsMax: Math.max(fields.restart?.backoff ?? 500, fields.restart?.backoffMax ?? 30_000),
      attemptsMax:
        fields.restart?.attempts !== undefined ? fields.restart.attempts : kind === 'batch' ? 3 : null,
    },
    update: completeUpdate(fields.update),
    ...omitUndefined({ labels: filled(fields.labels), ...dependenciesOf(fields) }),
    ...omitUndefined({
      networks: fields.networks,
      allowFrom: fields.allowFrom,
      volumePolicies: completeVolumePolicies(fields.pod.containers, complain),
      sites: filled(completeSites(sites, positions, reached)),
    }),
    ...completeSleep(fields, { service: reached, ports }),
    ...completeChange(fields),
    ...completeBatch(fields, complain),
  }
}

/**
 * Entries of `dependsOnSuccess` and `dependsOnOptional` are added to `dependsOn`, so that a file need not list them
 * twice.
 */
const dependenciesOf = ({
  dependsOn = [],
  dependsOnSuccess = [],
  dependsOnOptional = [],
  stopsWith,
}: WorkloadFields): Pick<
  WorkloadSpec,
  'dependsOn' | 'dependsOnSuccess' | 'dependsOnOptional' | 'stopsWith'
> => {
  const added = [...new Set([...dependsOnSuccess, ...dependsOnOptional])].filter(
    name => !dependsOn.includes(name),
  )
  return omitUndefined({
    dependsOn: filled([...dependsOn, ...added]),
    dependsOnSuccess: filled(dependsOnSuccess),
    dependsOnOptional: filled(dependsOnOptional),
    stopsWith: filled(stopsWith),
  })
}

const completePod = (
  { containers, labels = {}, hostAliases, dns, hostNamespaces, sysctls, ...fields }: WorkloadFields['pod'],
  issues: Issue[],
): PodTemplate => {
  const { stopGrace, activeDeadline, ...same } = fields
  return {
    labels,
    containers: completeContainers(containers, (path, error) => {
      issues.push({ path: ['pod', 'containers', ...path], ...error })
    }),
    ...omitUndefined({
      ...same,
      hostAliases: filled(hostAliases),
      dns: filled(omitUndefined({ ...dns })),
      hostNamespaces: filled(hostNamespaces),
      stopGraceMs: stopGrace,
      activeDeadlineMs: activeDeadline,
      sysctls: filled(sysctls),
    }),
  }
}
