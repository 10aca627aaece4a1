/**
 * The shared framework for translating the settings of another reverse proxy into site rules, the middlewares of
 * Tutti's proxy. It records the outcome for each setting that a translator reads: supported, ignored with a warning, or
 * rejected.
 */
import type { SiteRule } from '../../model/site.ts'
import type { UnsupportedSetting } from '../../validate/settings.ts'
import { findSyntaxProblem } from '../../validate/site-rules.ts'

/** The outcome for one setting. Null if the setting is supported. */
export type Setting = UnsupportedSetting | null

/**
 * A reason to reject protective rules even though they can be translated. Null if Tutti's proxy can be relied on to
 * enforce them.
 */
export type Unenforced = { readonly refused: string } | null

/** Nodes of protocol 4 read the same labels and annotations, and would serve the route without its rules. */
export const OLDER_NODES = {
  refused: 'some nodes run an older version of Tutti, which would not enforce it; upgrade them first',
}

export type Translator = {
  /**
   * Whether the settings may restrict access. If a protective translator fails, the route must not be served. If any
   * other fails, the route is served with a warning.
   */
  readonly isProtective: boolean | ((settings: SettingsReader) => boolean)
  /** Throws `SettingError` if a setting is invalid or unsupported. */
  read(settings: SettingsReader): readonly SiteRule[]
}

export class SettingError extends Error {}

/** Gives a translator typed access to the settings, and records which ones it reads. */
export class SettingsReader {
  readonly used = new Map<string, Setting>()
  readonly #values: ReadonlyMap<string, string>

  constructor(values: ReadonlyMap<string, string>) {
    this.#values = values
  }

  text(name: string): string | undefined {
    const value = this.#values.get(name)
    if (value !== undefined && !this.used.has(name)) this.used.set(name, null)
    return value?.trim()
  }

  /** Parses a list that is separated by commas or line breaks. Undefined if the setting is absent. */
  list(name: string): readonly string[] | undefined {
    return this.text(name)
      ?.split(/[,\n]/)
      .map(item => item.trim())
      .filter(item => item !== '')
  }

  /** Parses a boolean as Go's `strconv.ParseBool` does. */
  flag(name: string): boolean {
    return /^(?:true|t|1)$/i.test(this.text(name) ?? '')
  }

  integer(name: string): number | undefined {
    const text = this.text(name)
    if (text === undefined || /^\d{1,15}$/.test(text)) return text === undefined ? undefined : Number(text)
    throw new SettingError(`${name} must be an integer`)
  }

  /** Lists the names that begin with `prefix`, without marking them as read. */
  namesBelow(prefix: string): readonly string[] {
    return [...this.#values.keys()].filter(name => name.startsWith(prefix))
  }

  classify(name: string, setting: UnsupportedSetting): void {
    if (this.#values.has(name)) this.used.set(name, setting)
  }
}

export type Translated = {
  /** In the order of the translators. */
  readonly rules: readonly SiteRule[]
  /** The outcomes for the settings that a translator has read. The caller classifies the other settings. */
  readonly settings: ReadonlyMap<string, Setting>
}

export const translate = (
  values: ReadonlyMap<string, string>,
  translators: readonly Translator[],
  unenforced: Unenforced,
): Translated => {
  const rules: SiteRule[] = []
  const settings = new Map<string, Setting>()
  for (const translator of translators) {
    const reader = new SettingsReader(values)
    const result = readRules(translator, reader)
    const first = [...reader.used].find(([, setting]) => setting === null)?.[0]
    for (const [name, setting] of reader.used) settings.set(name, settings.get(name) ?? setting)
    if (first === undefined) continue
    const { isProtective: protects } = translator
    const isProtective = typeof protects === 'boolean' ? protects : protects(reader)
    if (typeof result === 'string')
      settings.set(first, isProtective ? { refused: result } : { warned: result })
    else if (isProtective && unenforced !== null && result.length > 0) settings.set(first, unenforced)
    else rules.push(...result)
  }
  return { rules, settings }
}

/** Returns the translator's rules, or an error message. */
const readRules = (translator: Translator, reader: SettingsReader): readonly SiteRule[] | string => {
  try {
    const rules = translator.read(reader)
    return rules.map(findSyntaxProblem).find(problem => problem !== null) ?? rules
  } catch (thrown) {
    if (thrown instanceof SettingError) return thrown.message
    throw thrown
  }
}

/** Returns `{ name: value }` for spreading, or `{}` if the value is undefined, false or empty. */
export const optional = <Name extends string, Value>(
  name: Name,
  value: Value,
): { readonly [Key in Name]?: Exclude<Value, undefined | false> } => {
  const isAbsent =
    value === undefined || value === false || value === '' || (Array.isArray(value) && value.length === 0)
  return (isAbsent ? {} : { [name]: value }) as { readonly [Key in Name]?: Exclude<Value, undefined | false> }
}

/** Joins a multi-line header value, such as a long content security policy, into one line, as Go's HTTP server does. */
export const joinLines = (value: string): string => value.replace(/[\r\n]/g, ' ')
