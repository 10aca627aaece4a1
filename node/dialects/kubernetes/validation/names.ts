/** What names may look like, in the words of the original server. Each check returns what is wrong, or nothing. */

export type NameCheck = (name: string) => readonly string[]

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const SUBDOMAIN = `${LABEL}(\\.${LABEL})*`
const LABEL_1035 = '[a-z]([-a-z0-9]*[a-z0-9])?'
const QUALIFIED = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]'
const LABEL_VALUE = `(${QUALIFIED})?`

const LABEL_LENGTH_MAX = 63
const SUBDOMAIN_LENGTH_MAX = 253

const matches = (pattern: string, text: string): boolean => new RegExp(`^${pattern}$`).test(text)

/** `MyName`, … are valid examples. */
const misfit = (rule: string, pattern: string, examples: readonly string[]): string =>
  `${rule} (e.g. ${examples.map(example => `'${example}', `).join(' or ')}regex used for validation is '${pattern}')`

const tooLongBy = (text: string, lengthMax: number): readonly string[] =>
  text.length > lengthMax ? [`must be no more than ${lengthMax} characters`] : []

/** `rule`: what a name must be, with examples. */
const namesOf =
  (pattern: string, lengthMax: number, rule: string, examples: readonly string[]): NameCheck =>
  name => [
    ...tooLongBy(name, lengthMax),
    ...(matches(pattern, name) ? [] : [misfit(rule, pattern, examples)]),
  ]

const usualLabel = namesOf(
  LABEL,
  LABEL_LENGTH_MAX,
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character",
  ['my-name', '123-abc'],
)

/** `my-name`: of namespaces, ports and pods' hosts. */
export const dnsLabel: NameCheck = name =>
  matches(SUBDOMAIN, name) && !matches(LABEL, name)
    ? [...tooLongBy(name, LABEL_LENGTH_MAX), 'must not contain dots']
    : usualLabel(name)

/** `my-name.example.com`: of most objects. */
export const dnsSubdomain = namesOf(
  SUBDOMAIN,
  SUBDOMAIN_LENGTH_MAX,
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character",
  ['example.com'],
)

/** As `dnsLabel`, and it begins with a letter: of services. */
export const dnsLabelWithLetter = namesOf(
  LABEL_1035,
  LABEL_LENGTH_MAX,
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character",
  ['my-name', 'abc-123'],
)

/** Fits between two slashes of a path: all that roles need. */
export const pathSegment: NameCheck = name => {
  if (name === '.' || name === '..') return [`may not be '${name}'`]
  return ['/', '%'].filter(sign => name.includes(sign)).map(sign => `may not contain '${sign}'`)
}

/** `example.com/MyName`: keys of labels and annotations, and finalizers. */
export const qualifiedName: NameCheck = text => {
  const parts = text.split('/')
  const rule =
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"
  const ruleText = misfit(rule, QUALIFIED, ['MyName', 'my.name', '123-abc'])
  if (parts.length > 2)
    return [
      `a qualified name ${ruleText} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`,
    ]
  const name = parts.at(-1)!
  const prefix = parts.length === 2 ? parts[0]! : null
  const ofPrefix = prefix === null ? [] : prefix === '' ? ['must be non-empty'] : dnsSubdomain(prefix)
  const ofLength = name === '' ? ['must be non-empty'] : tooLongBy(name, LABEL_LENGTH_MAX)
  return [
    ...ofPrefix.map(problem => `prefix part ${problem}`),
    ...[...ofLength, ...(matches(QUALIFIED, name) ? [] : [ruleText])].map(problem => `name part ${problem}`),
  ]
}

export const labelValue = namesOf(
  LABEL_VALUE,
  LABEL_LENGTH_MAX,
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character",
  ['MyValue', 'my_value', '12345'],
)
