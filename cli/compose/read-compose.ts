/**
 * Translates Compose files into validated workloads and configs. The meaning of each field is implemented in `reader/`.
 */
import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, relative, resolve } from 'node:path'
import { CONTENT_KEY } from '../../node/api/manifests/docker-flags.ts'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import { issueText, parseWorkload } from '../../node/dialects/native/workload-file.ts'
import { IGNORED_FIELDS_LABEL, isNamespace, type Labels } from '../../scheduler/index.ts'
import { usage } from '../command.ts'
import { openOnEveryNode } from '../run/publish.ts'
import { refused } from '../yaml/refusal.ts'
import { encodeBase64 } from './base64.ts'
import { createComposeFiles } from './compose-files.ts'
import { type ProjectSources, readProjectName, readVariables } from './project-variables.ts'
import { assemble } from './reader/assemble.ts'
import { toComposePath } from './reader/field-paths.ts'
import type { Variables } from './reader/interpolate.ts'
import { type Project, type ProjectConfig, toProject } from './reader/project.ts'
import { containerNameOf } from './reader/shared-pods.ts'
import type { Notes, Path, Tree } from './reader/values.ts'
import type { FormWorkload } from './workload-form.ts'

export type ComposeOptions = ProjectSources & { readonly profiles: readonly string[] }

export type ComposeConfig = {
  /** The full name, including the project's namespace. */
  readonly name: string
  readonly isSecret: boolean
  /** Base64-encoded values by key. */
  readonly data: Readonly<Record<string, string>>
  readonly labels?: Labels
  /** Set if the config is retained when the project is removed. */
  readonly outlivesProject?: true
}

export type ComposeProject = Pick<Project, 'name' | 'inactive' | 'builds' | 'volumes'> & {
  readonly workloads: readonly (Project['workloads'][number] & { readonly at: string })[]
  readonly configs: readonly ComposeConfig[]
  /** Warnings about fields that have no effect, or that behave differently than in Docker. */
  readonly warnings: readonly string[]
  /** The variables that the files use without a default, and that are not set. */
  readonly missingVariables: readonly string[]
  /** The folder of the first Compose file. Paths inside it are assumed to exist only on this machine. */
  readonly directory: string
  /** The absolute sources of those bind mounts that the files specify as relative paths. */
  readonly relativePaths: ReadonlySet<string>
}

const BY_LINE = new Intl.Collator('en', { numeric: true })

/** `files` maps each path to its content; `-` is standard input. Throws E_INVALID with all validation errors. */
export const readCompose = (files: ReadonlyMap<string, string>, options: ComposeOptions): ComposeProject => {
  const first = [...files.keys()].find(file => file !== '-') ?? '-'
  const absolute = (file: string): string => (file === '-' ? resolve('stdin') : resolve(file))
  const directory = dirname(absolute(first))
  const outside = readVariables(directory, options)
  const shown = (file: string): string => {
    const short = relative('', file)
    return file === absolute('-') ? 'stdin' : short.startsWith('..') ? file : short
  }
  const texts = new Map([...files].map(([file, text]) => [absolute(file), text]))
  const sources = createComposeFiles(texts, shown)
  const errors: string[] = []
  /** Deduplicated by field and message, so that a warning that applies to several services is printed once. */
  const warnings = new Map<string, { readonly text: string; readonly services: Set<string> }>()
  /** The fields that have a warning, by service. */
  const ignored = new Map<string, Set<string>>()
  const format = (path: Path, message: string): string =>
    `${sources.positionOf(path)}  ${path.join('.')} ${message}`
  const notes: Notes = {
    refuse: (path, message) => void errors.push(format(path, message)),
    warn(path, message) {
      const [section, service = '', ...field] = path.map(String)
      const key = `${(section === 'services' ? field : path).join('.')} ${message}`
      const warning = warnings.get(key) ?? { text: format(path, message), services: new Set() }
      warnings.set(key, warning)
      warning.services.add(service)
      if (section === 'services')
        ignored.set(service, (ignored.get(service) ?? new Set()).add(field.join('.')))
    },
  }
  const refuse = (): void => {
    const all = [...new Set([...sources.errors, ...errors])].sort(BY_LINE.compare)
    if (all.length > 0) throw refused([...files.keys()].join(', '), all)
  }
  const name = readProjectName(options, outside, [...texts.keys()].map(sources.nameIn), directory)
  const variables: Variables = { ...outside, COMPOSE_PROJECT_NAME: name }
  const relativePaths = new Set<string>()
  const noteRelative = (path: string): void => void relativePaths.add(path)
  const tree = assemble([...texts.keys()], { directory, variables }, { ...sources, noteRelative }, notes)
  refuse()
  if (!isNamespace(name) || name === 'default')
    throw usage(`"${name}" cannot be the name of a project`, {
      why: 'the name is used as a namespace: up to 63 characters of a-z, 0-9, _ and -, and neither default nor node',
      try: 'tutti apply -f compose.yaml -p shop',
    })
  const profiles = [
    ...options.profiles,
    ...(options.profiles.length > 0 ? [] : (variables.COMPOSE_PROFILES ?? '').split(',')),
  ].filter(profile => profile !== '')
  const project = toProject(tree, { name, profiles }, notes)
  const workloads = project.workloads.map(workload => {
    const service = workload.name.slice(name.length + 1)
    // Validate the workload as it will be applied, with ports published on every node. Several published ports may
    // then map to one container port.
    const parsed = parseWorkload(openOnEveryNode(workload))
    for (const issue of parsed.ok ? [] : parsed.issues) {
      const path = locate(issue.path, service, workload, Object.keys(tree.services as Tree))
      errors.push(`${sources.positionOf(path)}  ${issueText({ ...issue, path })}`)
    }
    const fields = [...(ignored.get(service) ?? [])].join(' ')
    const labels = {
      ...workload.labels,
      ...(fields === '' ? {} : { [IGNORED_FIELDS_LABEL]: fields }),
    }
    return { ...workload, labels, at: sources.positionOf(['services', service]).replace(/:\d+$/, '') }
  })
  const configs = project.configs.map((config): ComposeConfig => {
    const path = [config.isSecret ? 'secrets' : 'configs', config.name]
    const base64 = readSource(config.source, message => notes.refuse(path, message))
    return {
      name: `${name}/${config.name}`,
      isSecret: config.isSecret,
      data: { [CONTENT_KEY]: base64 },
    }
  })
  refuse()
  const hasInactive = project.inactive.length > 0
  if (workloads.length === 0)
    throw new Failure('E_INVALID', {
      message: `${[...files.keys()].join(', ')} holds no service${hasInactive ? ' without a profile' : ''}`,
      try: hasInactive ? 'tutti apply -f compose.yaml --profile NAME' : 'services with an image',
    })
  return {
    name,
    inactive: project.inactive,
    builds: project.builds,
    volumes: project.volumes,
    workloads,
    configs,
    warnings: [
      ...[...warnings.values()].map(
        ({ text, services }) => `${text}${describeOthers([...services].slice(1))}`,
      ),
      ...[...sources.missing].map(variable => `the variable ${variable} is not set and expands to ""`),
    ],
    missingVariables: [...sources.missing],
    directory,
    relativePaths,
  }
}

const SERVICES_NAMED_MAX = 3

const describeOthers = (services: readonly string[]): string => {
  if (services.length === 0) return ''
  return ` (also in ${services.length > SERVICES_NAMED_MAX ? `${services.length} other services` : services.join(', ')})`
}

/**
 * Maps the path of a workload field to its path in the Compose file. Containers after the first are other services that
 * share this service's network.
 */
const locate = (path: Path, service: string, workload: FormWorkload, services: readonly string[]): Path => {
  const [pod, containers, position, ...rest] = path
  const name =
    containers === 'containers' && position !== 0 ? workload.pod.containers[Number(position)]?.name : null
  const member = services.find(each => containerNameOf(each) === name)
  return member === undefined
    ? ['services', service, ...toComposePath(path)]
    : ['services', member, ...toComposePath([String(pod), 'containers', 0, ...rest])]
}

/** Returns the value in base64. */
const readSource = (source: ProjectConfig['source'], refuse: (message: string) => void): string => {
  if ('content' in source) return encodeBase64(source.content)
  if ('variable' in source) {
    refuse(`needs the variable ${source.variable}, which is not set`)
    return ''
  }
  try {
    return readFileSync(source.file.replace(/^~(?=\/)/, () => homedir())).toString('base64')
  } catch (thrown) {
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT'
    refuse(`names ${source.file}: ${isMissing ? 'there is no such file' : messageOf(thrown)}`)
    return ''
  }
}
