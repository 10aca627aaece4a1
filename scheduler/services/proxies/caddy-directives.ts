/**
 * Translates the directives of a Caddy site block (caddyserver.com/docs/caddyfile/directives) into site rules, the
 * middlewares of Tutti's reverse proxy.
 */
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

/** The labels of one site block, keyed by the part of their name after `caddy.`. */
export type Block = ReadonlyMap<string, string>
export type PathMatcher = Pick<Site, 'path' | 'isExact' | 'isStringPrefix'>
/** The rules from one directive, with the paths that they apply to. An empty matcher matches every request. */
export type Step = { readonly matcher: PathMatcher; readonly rules: readonly SiteRule[] }

/** Strips a label's ordering prefix or uniqueness suffix: `1_header` and `header_2` both become `header`. */
export const nameOf = (segment: string): string => segment.replace(/^\d{1,9}_|_\d{1,9}$/g, '')

/**
 * Splits a value into arguments, honouring quotes. The Go template `{{""}}` is how users write an empty label where a
 * UI forbids one.
 */
const splitArgs = (text = ''): readonly string[] =>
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
  /** Undefined if the directive applies to every request. */
  readonly matcher: string | undefined

  constructor(settings: SettingsReader, block: Block, label: string) {
    this.#settings = settings
    this.#block = block
    this.label = label
    const words = splitArgs(block.get(label)?.trim())
    const hasMatcher = /^(?:[/@]|\*$)/.test(words[0] ?? '')
    this.matcher = hasMatcher && words[0] !== '*' ? words[0] : undefined
    this.words = hasMatcher ? words.slice(1) : words
  }

  /** Returns the arguments, and marks the directive's own label as read. */
  take(): readonly string[] {
    this.#settings.text(this.label)
    return this.words
  }

  /**
   * Returns the subdirectives of `parent`, which is this directive or a named matcher, and marks them as read. `name`
   * filters them.
   */
  takeLines(name?: string, parent = this.label): readonly Line[] {
    return this.#settings.namesBelow(`${parent}.`).flatMap(label => {
      const own = nameOf(label.slice(parent.length + 1))
      return name === undefined || own === name
        ? [{ label, name: own, words: splitArgs(this.#settings.text(label)) }]
        : []
    })
  }

  /** Returns each condition of the directive's named matcher (`@name`) as a list of tokens. */
  takeConditions(): readonly (readonly string[])[] {
    const matcher = this.matcher ?? ''
    const lines = this.takeLines(undefined, matcher).map(({ name, words }) => [
      ...name.split('.').map(nameOf),
      ...words,
    ])
    const own = this.#block.has(matcher) ? splitArgs(this.#settings.text(matcher)) : []
    return own.length === 0 ? lines : [own, ...lines]
  }

  warn(label: string, warned: string): void {
    this.#settings.classify(label, { warned })
  }
}

type Read = (directive: Directive) => readonly SiteRule[]

const NO_PLACEHOLDER = "Tutti's proxy only sets a header to a fixed value or removes it"

/**
 * Parses `Name value` (set) or `-Name` (remove). Returns null for any other operation, or a value with a placeholder.
 */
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
    else if (side === 'request') throw new SettingError(`${NO_PLACEHOLDER}, so clients could forge this one`)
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
  if (more.length > 0) throw new SettingError('redir accepts only a target and a status')
  const status = code === 'temporary' ? 302 : code === 'permanent' ? 301 : Number(code)
  if (!target.includes('{')) return [{ type: 'redirect', to: target, status }]
  const to = escapeReplacement(target).replace(/\{[^{}]{0,64}\}?/g, placeholder => {
    const group = URL_GROUPS.get(placeholder)
    if (group === undefined)
      throw new SettingError('Tutti supports only the placeholders {scheme}, {host}, {uri} and {path}')
    return groupReference(group)
  })
  return [{ type: 'redirect', pattern: URL_PATTERN, to, status }]
}

/** Caddy before 2.6 required Base64-encoded hashes. `JDJ` is the encoded start of a bcrypt hash, `$2`. */
const decodeHash = (hash: string): string => (/^JDJ[+/A-Za-z\d]{77}$/.test(hash) ? atob(hash) : hash)

const readBasicAuth: Read = directive => {
  const [algorithm = 'bcrypt', realm = 'restricted'] = directive.take()
  const users = directive.takeLines().map(({ name, words }) => `${name}:${decodeHash(words.join(' '))}`)
  if (algorithm !== 'bcrypt') throw new SettingError('Tutti supports only the hash algorithm bcrypt')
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

/**
 * Translates an IP matcher into a filter. `admits` is true if the directive serves the matching requests, and false if
 * it rejects them.
 */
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

/**
 * In Caddy's directive order, except that IP filters run before authentication. A protective directive may restrict
 * access, so its site is denied if the directive cannot be translated.
 */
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

/** Parses a path matcher such as `/admin/*` or `/login`. */
const parseMatcher = (text: string | undefined): PathMatcher => {
  if (text === undefined) return {}
  if (!/^\/[^*{]*\*?$/.test(text))
    throw new SettingError("Tutti's proxy supports only path matchers such as /admin/*")
  return text.endsWith('*') ? stringPrefixOf(text.slice(0, -1)) : { path: text, isExact: true }
}

/** Returns the block's rules, and in `settings` the outcome for each label that a translator has read. */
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
        // These matchers are not path matchers: either the named matcher became the IP filter, or the first
        // `reverse_proxy` row has already validated it.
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
