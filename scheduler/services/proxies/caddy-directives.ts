/** Translates the directives of a Caddy site block into site rules (caddyserver.com/docs/caddyfile/directives). */
import type { Site, SiteRule } from '../../model/site.ts'
import { escapeReplacement, groupReference, stringPrefixOf, URL_PATTERN } from './site-rules.ts'
import { isProxyHeader, OWN_HEADER } from './traefik-settings.ts'
import {
  joinLines,
  optional,
  type Setting,
  SettingError,
  type SettingsReader,
  translate,
  type Unenforced,
} from './translation.ts'

/** Labels by what follows `caddy.`. */
export type Block = ReadonlyMap<string, string>
export type PathMatcher = Pick<Site, 'path' | 'isExact' | 'isStringPrefix'>
/** An empty matcher stands for every request. */
export type Step = { readonly matcher: PathMatcher; readonly rules: readonly SiteRule[] }

/** Labels have a prefix for their order and a suffix to tell them apart: `1_header`, `header_2`. */
export const nameOf = (segment: string): string => segment.replace(/^\d{1,9}_|_\d{1,9}$/g, '')

/** Go templates make a label empty where a user interface cannot. */
const splitWords = (text = ''): readonly string[] =>
  text === '{{""}}'
    ? []
    : [...text.matchAll(/"((?:[^"\\]|\\.){0,16384})"|`([^`]{0,16384})`|\S+/g)].map(
        ([word, quoted, raw]) => quoted?.replaceAll('\\"', '"') ?? raw ?? word,
      )

type Line = { readonly label: string; readonly name: string; readonly words: readonly string[] }

/** One directive with its arguments after the matcher, and its subdirectives. */
class Directive {
  readonly #settings: SettingsReader
  readonly #block: Block
  readonly label: string
  readonly words: readonly string[]
  /** Undefined: every request. */
  readonly matcher: string | undefined

  constructor(settings: SettingsReader, block: Block, label: string) {
    this.#settings = settings
    this.#block = block
    this.label = label
    const words = splitWords(block.get(label)?.trim())
    const hasMatcher = /^(?:[/@]|\*$)/.test(words[0] ?? '')
    this.matcher = hasMatcher && words[0] !== '*' ? words[0] : undefined
    this.words = hasMatcher ? words.slice(1) : words
  }

  /** Counts the directive's own label as read. */
  take(): readonly string[] {
    this.#settings.text(this.label)
    return this.words
  }

  /** The subdirectives with this name, or all of them, of this directive or of a named matcher. */
  takeLines(name?: string, parent = this.label): readonly Line[] {
    return this.#settings.namesBelow(`${parent}.`).flatMap(label => {
      const own = nameOf(label.slice(parent.length + 1))
      return name === undefined || own === name
        ? [{ label, name: own, words: splitWords(this.#settings.text(label)) }]
        : []
    })
  }

  /** The words of each condition of the named matcher. */
  takeConditions(): readonly (readonly string[])[] {
    const matcher = this.matcher ?? ''
    const lines = this.takeLines(undefined, matcher).map(({ name, words }) => [
      ...name.split('.').map(nameOf),
      ...words,
    ])
    const own = this.#block.has(matcher) ? splitWords(this.#settings.text(matcher)) : []
    return own.length === 0 ? lines : [own, ...lines]
  }

  warn(label: string, warned: string): void {
    this.#settings.classify(label, { warned })
  }
}

type Read = (directive: Directive) => readonly SiteRule[]

const NO_PLACEHOLDER = "Tutti's proxy only sets a header to a fixed value or removes it"

/** `Name value` or `-Name`. Null: another operation, or a value with a placeholder. */
const parseHeader = ([field = '', value, ...more]: readonly string[]): readonly [string, string] | null => {
  if (/^[+?]|\*/.test(field) || more.length > 0 || /\{[^\s"{}]+\}/.test(value ?? '')) return null
  if (field.startsWith('-')) return [field.slice(1).toLowerCase(), '']
  return value ? [field.replace(/^>|:$/g, '').toLowerCase(), joinLines(value)] : null
}

const readHeaders = (
  directive: Directive,
  side: 'request' | 'response',
  lines: readonly Omit<Line, 'name'>[],
): readonly SiteRule[] => {
  const entries = lines.flatMap(({ label, words }) => {
    const [name = '', value] = words.map(word => word.toLowerCase())
    const header = parseHeader(words)
    if (
      side === 'request' &&
      (isProxyHeader(name.replace(/^[-+]/, '')) || (name === 'host' && value === '{host}'))
    )
      directive.warn(label, OWN_HEADER.warned)
    else if (header !== null) return [header]
    else if (side === 'request') throw new SettingError(`${NO_PLACEHOLDER}, so visitors could forge this one`)
    else if (name !== 'defer') directive.warn(label, NO_PLACEHOLDER)
    return []
  })
  return entries.length === 0 ? [] : [{ type: 'headers', [side]: Object.fromEntries(entries) }]
}

const readHeaderDirective =
  (side: 'request' | 'response'): Read =>
  directive => {
    const own = directive.take()
    const lines = directive.takeLines().map(({ label, name, words }) => ({ label, words: [name, ...words] }))
    return readHeaders(
      directive,
      side,
      own.length === 0 ? lines : [{ label: directive.label, words: own }, ...lines],
    )
  }

const readBodyLimit: Read = directive => {
  directive.take()
  return directive.takeLines('max_size').map(({ words }): SiteRule => {
    const [, count, unit = '', binary] = /^(\d{1,15})([kmgt]?)(i?)b?$/i.exec(words.join('')) ?? []
    if (count === undefined) throw new SettingError('max_size must be a size such as 10MB')
    return {
      type: 'body-limit',
      bytesMax: Number(count) * (binary ? 1_024 : 1_000) ** ' kmgt'.indexOf(unit.toLowerCase() || ' '),
    }
  })
}

const URL_GROUPS: ReadonlyMap<string, number> = new Map([
  ['{scheme}', 1],
  ['{host}', 2],
  ['{uri}', 3],
  ['{path}', 4],
])

const readRedirect: Read = directive => {
  const [target = '', code = 'temporary', ...more] = directive.take()
  if (more.length > 0) throw new SettingError('redir takes a target and a status')
  const status = code === 'temporary' ? 302 : code === 'permanent' ? 301 : Number(code)
  if (!target.includes('{')) return [{ type: 'redirect', to: target, status }]
  const to = escapeReplacement(target).replace(/\{[^{}]{0,64}\}?/g, placeholder => {
    const group = URL_GROUPS.get(placeholder)
    if (group === undefined)
      throw new SettingError('Tutti has only the placeholders {scheme}, {host}, {uri} and {path}')
    return groupReference(group)
  })
  return [{ type: 'redirect', pattern: URL_PATTERN, to, status }]
}

/** Caddy before 2.6 required hashes in Base64. `JDJ` is `$2`. */
const decodeHash = (hash: string): string => (/^JDJ[+/A-Za-z\d]{77}$/.test(hash) ? atob(hash) : hash)

const readBasicAuth: Read = directive => {
  const [algorithm = 'bcrypt', realm = 'restricted'] = directive.take()
  const users = directive.takeLines().map(({ name, words }) => `${name}:${decodeHash(words.join(' '))}`)
  if (algorithm !== 'bcrypt') throw new SettingError('of the hash algorithms of Caddy, Tutti has only bcrypt')
  return [{ type: 'basic-auth', users, realm }]
}

const readForwardAuth: Read = directive => {
  const [upstream = '', ...others] = directive.take()
  const uri = directive.takeLines('uri')[0]?.words[0] ?? ''
  const responseHeaders = directive.takeLines('copy_headers').flatMap(({ words }) => words)
  if (others.length > 0 || !uri.startsWith('/') || /[{}]/.test(upstream + uri))
    throw new SettingError('forward_auth needs one upstream and a uri, without placeholders')
  const url = `${upstream.includes('://') ? '' : 'http://'}${upstream}${uri}`
  return [{ type: 'forward-auth', url, ...optional('responseHeaders', responseHeaders) }]
}

const PRIVATE_RANGES = ['192.168.0.0/16', '172.16.0.0/12', '10.0.0.0/8', '127.0.0.1/8', 'fd00::/8', '::1']

/** `admits`: the directive serves the requests that its matcher matches. Otherwise it rejects them. */
const readAddressFilter = (directive: Directive, admits: boolean): readonly SiteRule[] => {
  directive.take()
  const [condition = [], ...others] = directive.matcher?.startsWith('@') ? directive.takeConditions() : []
  const isNegated = condition[0] === 'not'
  const [name, ...words] = condition.slice(isNegated ? 1 : 0)
  if (others.length > 0 || words.length === 0 || (name !== 'remote_ip' && name !== 'client_ip'))
    throw new SettingError(
      'Tutti supports it only with a named matcher that has one remote_ip or client_ip condition',
    )
  const ranges = words.flatMap(word => (word === 'private_ranges' ? PRIVATE_RANGES : [word]))
  return [{ type: 'ip-filter', [admits === isNegated ? 'deny' : 'allow']: ranges }]
}

const readRejection: Read = directive => {
  const rules = readAddressFilter(directive, false)
  if (nameOf(directive.label) === 'abort' || /^4\d\d$/.test(directive.words.at(-1) ?? '')) return rules
  throw new SettingError("Tutti's proxy only rejects such requests; give the directive the status 403")
}

const readCompression: Read = directive => {
  directive.take()
  return [{ type: 'compress' }]
}

type Row = readonly [names: readonly string[], isProtective: boolean, read: Read]

/** In Caddy's directive order, except that addresses are filtered before passwords are checked. */
const DIRECTIVES: readonly Row[] = [
  [['header'], false, readHeaderDirective('response')],
  [['request_body'], true, readBodyLimit],
  [['redir'], true, readRedirect],
  [['abort', 'error', 'respond'], true, readRejection],
  [
    ['reverse_proxy'],
    true,
    directive => (directive.matcher?.startsWith('@') ? readAddressFilter(directive, true) : []),
  ],
  [['basicauth', 'basic_auth'], true, readBasicAuth],
  [['forward_auth'], true, readForwardAuth],
  [['request_header'], true, readHeaderDirective('request')],
  [['encode'], false, readCompression],
  [['reverse_proxy'], true, directive => readHeaders(directive, 'request', directive.takeLines('header_up'))],
  [
    ['reverse_proxy'],
    false,
    directive => readHeaders(directive, 'response', directive.takeLines('header_down')),
  ],
]

/** `/admin/*` or `/login`. */
const parseMatcher = (text: string | undefined): PathMatcher => {
  if (text === undefined) return {}
  if (!/^\/[^*{]*\*?$/.test(text))
    throw new SettingError("Tutti's proxy has only path matchers such as /admin/*")
  return text.endsWith('*') ? stringPrefixOf(text.slice(0, -1)) : { path: text, isExact: true }
}

/** The settings are those of the labels that a rule stands for, or should have. */
export const translateBlock = (
  block: Block,
  unenforced: Unenforced,
): { readonly steps: readonly Step[]; readonly settings: ReadonlyMap<string, Setting> } => {
  const labels = [...new Set([...block.keys()].map(label => label.split('.', 1)[0]!))].sort()
  const steps: Step[] = []
  const settings = new Map<string, Setting>()
  for (const [names, isProtective, readRules] of DIRECTIVES)
    for (const label of labels.filter(one => names.includes(nameOf(one)))) {
      let matcher: PathMatcher = {}
      const read = (reader: SettingsReader): readonly SiteRule[] => {
        const directive = new Directive(reader, block, label)
        const rules = readRules(directive)
        // A named matcher is either the address filter, or one that `reverse_proxy` has already been checked for.
        const isFilter = rules[0]?.type === 'ip-filter' || nameOf(label) === 'reverse_proxy'
        if (!isFilter) matcher = parseMatcher(directive.matcher)
        return rules
      }
      const translated = translate(block, [{ isProtective, read }], unenforced)
      for (const [name, setting] of translated.settings) settings.set(name, settings.get(name) ?? setting)
      if (translated.rules.length > 0) steps.push({ matcher, rules: translated.rules })
    }
  return { steps, settings }
}
