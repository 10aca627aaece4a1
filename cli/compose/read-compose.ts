/** From compose files to workloads and configs, everything checked. `reader/` says what the fields mean. */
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
import { createComposeFiles } from './compose-files.ts'
import { type ProjectSources, readProjectName, readVariables } from './project-variables.ts'
import { assemble } from './reader/assemble.ts'
import type { Variables } from './reader/interpolate.ts'
import { placeInCompose } from './reader/places.ts'
import { type Project, projectOf } from './reader/project.ts'
import { containerNameOf } from './reader/shared-pods.ts'
import type { Notes, Path, Tree } from './reader/values.ts'
import type { FormWorkload } from './workload-form.ts'

export type ComposeOptions = ProjectSources & { readonly profiles: readonly string[] }

export type ComposeConfig = {
  /** With the namespace of the project. */
  readonly name: string
  readonly isSecret: boolean
  /** In base64, by key. */
  readonly data: Readonly<Record<string, string>>
  readonly labels?: Labels
  /** It stays when the project is removed. */
  readonly outlivesProject?: true
}

export type ComposeProject = Pick<Project, 'name' | 'left' | 'builds'> & {
  readonly workloads: readonly (Project['workloads'][number] & { readonly at: string })[]
  readonly configs: readonly ComposeConfig[]
  /** Fields that have no effect, or another one than with Docker. */
  readonly warnings: readonly string[]
  /** The folder of the first file: paths in it exist on this machine only. */
  readonly directory: string
  /** The sources of bind mounts that the files name by a relative path. */
  readonly relativePaths: ReadonlySet<string>
}

const BY_LINE = new Intl.Collator('en', { numeric: true })

/** `files`: texts by path, `-` for standard input. Throws E_INVALID with every complaint. */
export const readCompose = (files: ReadonlyMap<string, string>, options: ComposeOptions): ComposeProject => {
  const first = [...files.keys()].find(file => file !== '-') ?? '-'
  const whole = (file: string): string => (file === '-' ? resolve('stdin') : resolve(file))
  const directory = dirname(whole(first))
  const outside = readVariables(directory, options)
  const shown = (file: string): string => {
    const short = relative('', file)
    return file === whole('-') ? 'stdin' : short.startsWith('..') ? file : short
  }
  const texts = new Map([...files].map(([file, text]) => [whole(file), text]))
  const sources = createComposeFiles(texts, shown)
  const complaints: string[] = []
  /** The same warning for a field of several services is given once. */
  const warnings = new Map<string, { readonly text: string; readonly services: Set<string> }>()
  /** Fields with a warning, by service. */
  const ignored = new Map<string, Set<string>>()
  const say = (path: Path, message: string): string =>
    `${sources.placeOf(path)}  ${path.join('.')} ${message}`
  const notes: Notes = {
    refuse: (path, message) => void complaints.push(say(path, message)),
    warn(path, message) {
      const [section, service = '', ...field] = path.map(String)
      const key = `${(section === 'services' ? field : path).join('.')} ${message}`
      const warning = warnings.get(key) ?? { text: say(path, message), services: new Set() }
      warnings.set(key, warning)
      warning.services.add(service)
      if (section === 'services')
        ignored.set(service, (ignored.get(service) ?? new Set()).add(field.join('.')))
    },
  }
  const refuse = (): void => {
    const all = [...new Set([...sources.complaints, ...complaints])].sort(BY_LINE.compare)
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
      why: 'it is a namespace: up to 63 characters of a-z, 0-9, _ and -, and neither default nor node',
      try: 'tutti apply -f compose.yaml -p shop',
    })
  const profiles = [
    ...options.profiles,
    ...(options.profiles.length > 0 ? [] : (variables.COMPOSE_PROFILES ?? '').split(',')),
  ].filter(profile => profile !== '')
  const project = projectOf(tree, { name, profiles }, notes)
  const workloads = project.workloads.map(workload => {
    const service = workload.name.slice(name.length + 1)
    // With its ports open on every node, as it is applied: several of them may lead to one of the container.
    const parsed = parseWorkload(openOnEveryNode(workload))
    for (const issue of parsed.ok ? [] : parsed.issues) {
      const path = locate(issue.path, service, workload, Object.keys(tree.services as Tree))
      complaints.push(`${sources.placeOf(path)}  ${issueText({ ...issue, path })}`)
    }
    const fields = [...(ignored.get(service) ?? [])].join(' ')
    const labels = {
      ...workload.labels,
      ...(fields === '' ? {} : { [IGNORED_FIELDS_LABEL]: fields }),
    }
    return { ...workload, labels, at: sources.placeOf(['services', service]).replace(/:\d+$/, '') }
  })
  const configs = project.configs.map((config): ComposeConfig => {
    const path = [config.isSecret ? 'secrets' : 'configs', config.name]
    const bytes = bytesOf(config.source, message => notes.refuse(path, message))
    return {
      name: `${name}/${config.name}`,
      isSecret: config.isSecret,
      data: { [CONTENT_KEY]: bytes.toString('base64') },
    }
  })
  refuse()
  if (workloads.length === 0)
    throw new Failure('E_INVALID', {
      message: `${[...files.keys()].join(', ')} holds no service${project.left.length > 0 ? ' without a profile' : ''}`,
      try: project.left.length > 0 ? 'tutti apply -f compose.yaml --profile NAME' : 'services with an image',
    })
  return {
    name,
    left: project.left,
    builds: project.builds,
    workloads,
    configs,
    warnings: [
      ...[...warnings.values()].map(
        ({ text, services }) => `${text}${describeOthers([...services].slice(1))}`,
      ),
      ...[...sources.missing].map(variable => `the variable ${variable} is not set and counts as empty`),
    ],
    directory,
    relativePaths,
  }
}

const SERVICES_NAMED_MAX = 3

const describeOthers = (services: readonly string[]): string => {
  if (services.length === 0) return ''
  return ` (also in ${services.length > SERVICES_NAMED_MAX ? `${services.length} other services` : services.join(', ')})`
}

/** Where a field of a workload stands in the file. Containers after the first are services that share its network. */
const locate = (path: Path, service: string, workload: FormWorkload, services: readonly string[]): Path => {
  const [pod, containers, position, ...rest] = path
  const name =
    containers === 'containers' && position !== 0 ? workload.pod.containers[Number(position)]?.name : null
  const guest = services.find(each => containerNameOf(each) === name)
  return guest === undefined
    ? ['services', service, ...placeInCompose(path)]
    : ['services', guest, ...placeInCompose([String(pod), 'containers', 0, ...rest])]
}

const bytesOf = (source: Project['configs'][number]['source'], refuse: (message: string) => void): Buffer => {
  if ('content' in source) return Buffer.from(source.content)
  if ('variable' in source) {
    refuse(`needs the variable ${source.variable}, which is not set`)
    return Buffer.alloc(0)
  }
  try {
    return readFileSync(source.file.replace(/^~(?=\/)/, homedir()))
  } catch (thrown) {
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT'
    refuse(`names ${source.file}: ${isMissing ? 'there is no such file' : messageOf(thrown)}`)
    return Buffer.alloc(0)
  }
}
