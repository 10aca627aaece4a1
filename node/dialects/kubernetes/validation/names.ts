/**
 * Validates names, label keys and label values, with kube-apiserver's messages. Each check returns its errors, or an
 * empty list.
 */

export type NameCheck = (name: string) => readonly string[]

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const SUBDOMAIN = `${LABEL}(\\.${LABEL})*`
const LABEL_1035 = '[a-z]([-a-z0-9]*[a-z0-9])?'
const QUALIFIED = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]'
const LABEL_VALUE = `(${QUALIFIED})?`

/** The name of a container port: an IANA service name (RFC 6335). */
export const PORT_NAME = /^(?=.{1,15}$)(?=.*[a-z])[a-z0-9](?:-?[a-z0-9])*$/
const LABEL_LENGTH_MAX = 63
const SUBDOMAIN_LENGTH_MAX = 253

/** The compiled forms of the patterns above. */
const compiled = new Map<string, RegExp>()

const matches = (pattern: string, text: string): boolean => {
  if (!compiled.has(pattern)) compiled.set(pattern, new RegExp(`^${pattern}$`))
  return compiled.get(pattern)!.test(text)
}

/** Formats the error for a name that does not match `pattern`, with valid examples. */
const regexError = (rule: string, pattern: string, examples: readonly string[]): string =>
  `${rule} (e.g. ${examples.map(example => `'${example}', `).join(' or ')}regex used for validation is '${pattern}')`

const tooLongBy = (text: string, lengthMax: number): readonly string[] =>
  text.length > lengthMax ? [`must be no more than ${lengthMax} characters`] : []

/** Creates a check for a length and a pattern. `rule` describes the pattern in the error. */
const nameCheck =
  (pattern: string, lengthMax: number, rule: string, examples: readonly string[]): NameCheck =>
  name => [
    ...tooLongBy(name, lengthMax),
    ...(matches(pattern, name) ? [] : [regexError(rule, pattern, examples)]),
  ]

const rfc1123Label = nameCheck(
  LABEL,
  LABEL_LENGTH_MAX,
  "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character",
  ['my-name', '123-abc'],
)

/** An RFC 1123 label, such as `my-name`. Namespaces, ports and pod hostnames use it. */
export const dnsLabel: NameCheck = name =>
  matches(SUBDOMAIN, name) && !matches(LABEL, name)
    ? [...tooLongBy(name, LABEL_LENGTH_MAX), 'must not contain dots']
    : rfc1123Label(name)

/** An RFC 1123 subdomain, such as `my-name.example.com`. Most object names use it. */
export const dnsSubdomain = nameCheck(
  SUBDOMAIN,
  SUBDOMAIN_LENGTH_MAX,
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character",
  ['example.com'],
)

/** An RFC 1035 label: like `dnsLabel`, but it starts with a letter. Service names use it. */
export const dnsLabelWithLetter = nameCheck(
  LABEL_1035,
  LABEL_LENGTH_MAX,
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character",
  ['my-name', 'abc-123'],
)

/** Any name that is usable as one segment of a URL path. RBAC objects require no more. */
export const pathSegment: NameCheck = name => {
  if (name === '.' || name === '..') return [`may not be '${name}'`]
  return ['/', '%'].filter(char => name.includes(char)).map(char => `may not contain '${char}'`)
}

/** A qualified name, such as `example.com/MyName`. Label keys, annotation keys and finalizers use it. */
export const qualifiedName: NameCheck = text => {
  const parts = text.split('/')
  const rule =
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"
  const ruleText = regexError(rule, QUALIFIED, ['MyName', 'my.name', '123-abc'])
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

export const labelValue = nameCheck(
  LABEL_VALUE,
  LABEL_LENGTH_MAX,
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character",
  ['MyValue', 'my_value', '12345'],
)
