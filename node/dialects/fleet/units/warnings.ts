/**
 * Warnings about directives that have no effect because of their value, or because the unit runs as a container. Pure.
 */
import { reviewSettings } from '../../../../scheduler/index.ts'
import { type Json, mapOf } from '../../../api/manifests/json.ts'
import { hasOutputFile } from './script/setup.ts'
import { servicesNamedBy } from './service/dependencies.ts'
import { readProgram, ULIMITS } from './service/program.ts'
import { readService, type Service, startTimeoutMsOf } from './service/service.ts'
import { EXEC_DIRECTIVES, PREFIX } from './syntax/commands.ts'
import { withSpecifiers } from './syntax/names.ts'

type Note = readonly [what: string, why: string]

/** Limited because warnings are sent in a response header. */
const WARNINGS_MAX = 20
const SUBJECT_LENGTH_MAX = 100

/** Under systemd, these directives affect the `docker` client process and not its container. */
const CLIENT_DIRECTIVES = [
  ...'User Group SupplementaryGroups WorkingDirectory UMask MemoryMax MemoryLimit CPUQuota'.split(' '),
  ...Object.keys(ULIMITS),
]

const noteIf = (condition: boolean, what: string, why: string): readonly Note[] =>
  condition ? [[what, why]] : []

const containerNotes = ({ service, restart }: Service): readonly Note[] => {
  const has = (name: string): boolean => service.text(name) !== null
  return [
    ...CLIENT_DIRECTIVES.flatMap(name =>
      noteIf(has(name), name, 'a container takes this from the flags of docker run'),
    ),
    ...noteIf(
      has('EnvironmentFile'),
      'EnvironmentFile',
      'the cluster reads docker run, and the file is on a node',
    ),
    ...noteIf(has('SuccessExitStatus'), 'SuccessExitStatus', 'a container succeeds only with exit code 0'),
    ...noteIf(
      startTimeoutMsOf(service) !== null,
      'TimeoutStartSec',
      'Tutti pulls the image and starts the container',
    ),
    ...noteIf(
      hasOutputFile(service),
      'a file for the output',
      'the output of a container goes to tutti logs',
    ),
    ...noteIf(
      /^on-ab/.test(restart.mode),
      `Restart=${restart.mode}`,
      'a container restarts after every failure',
    ),
  ]
}

const commandNotes = ({ service }: Service): readonly Note[] => [
  ...['MemoryMax', 'MemoryLimit', 'CPUQuota'].flatMap(name =>
    noteIf(service.text(name) !== null, `${name} as a limit`, 'a command on a node has no cgroup of its own'),
  ),
  ...EXEC_DIRECTIVES.flatMap(name =>
    noteIf(
      service.text('User') !== null &&
        service.commands(name).some(line => /[+!]/.test(PREFIX.exec(line)![0])),
      `the prefix + or ! of ${name}`,
      'all commands run as the same user',
    ),
  ),
]

const streamNotes = ({ service }: Service): readonly Note[] =>
  ['StandardInput', 'StandardOutput', 'StandardError'].flatMap(name => {
    const text = service.text(name) ?? ''
    const isUnsupported =
      name === 'StandardInput' ? /^(?:tty|data|file:|fd)/.test(text) : /^(?:tty|fd)/.test(text)
    return noteIf(
      isUnsupported,
      `${name}=${text}`,
      'a command has no terminal, and its only input is a socket',
    )
  })

const orderNotes = (unit: Service): readonly Note[] => {
  const named = (...directives: readonly string[]): readonly string[] =>
    directives.flatMap(directive => servicesNamedBy(unit, directive))
  const after = named('After')
  const needed = named('Requires', 'Requisite', 'Wants')
  const [unordered] = needed.filter(other => !after.includes(other))
  const [unneeded] = after.filter(other => ![...needed, ...named('BindsTo')].includes(other))
  return [
    ...noteIf(
      unordered !== undefined,
      `the dependency on ${unordered}`,
      'a unit never starts another; add After to wait for it',
    ),
    ...noteIf(unneeded !== undefined, `After=${unneeded}`, 'add Wants or Requires to wait for it'),
  ]
}

/**
 * Warns about specifiers that are not expanded. Commands support the specifiers of the node, and Environment supports
 * only `%H` and `%m` of these.
 */
const specifierNotes = ({ name, unit, service }: Service, document: Json): readonly Note[] =>
  Object.entries({ Unit: unit, Service: service }).flatMap(([title, section]) =>
    Object.keys(mapOf(document, 'sections', title))
      .filter(directive => !/^(?:Description|Documentation|SyslogIdentifier)$/.test(directive))
      .flatMap(directive => {
        const known = directive.startsWith('Exec') ? 'Hmlbv' : directive === 'Environment' ? 'Hm' : ''
        const found =
          withSpecifiers(section.commands(directive).join(' '), name, '%%').match(/%[%a-zA-Z]/g) ?? []
        const left = found.find(specifier => specifier !== '%%' && !known.includes(specifier.charAt(1)))
        return noteIf(
          left !== undefined,
          `${left} in ${directive}`,
          'it stays as text; write %% for a percent sign',
        )
      }),
  )

/** Throws E_INVALID for a document that the translation rejects. */
export const listWarnings = (document: Json): readonly string[] => {
  const unit = readService(document)
  const notes = [
    ...(readProgram(unit).container.image === null ? commandNotes(unit) : containerNotes(unit)),
    ...noteIf(
      /^(?:notify|dbus)/.test(unit.type),
      `Type=${unit.type}`,
      'the unit counts as started when its program runs',
    ),
    ...noteIf(unit.restart.mode === 'on-watchdog', 'Restart=on-watchdog', 'there is no watchdog'),
    ...streamNotes(unit),
    ...orderNotes(unit),
    ...specifierNotes(unit, document),
  ]
  return reviewSettings(
    notes.slice(0, WARNINGS_MAX).map(([what, why]) => [what.slice(0, SUBJECT_LENGTH_MAX), { warned: why }]),
  ).warnings
}
