/** Parses label selectors, such as `app=web,tier in (a, b),!old`. Errors use kube-apiserver's wording. */

import type { KubernetesObject } from '../core/object.ts'
import { labelValue, qualifiedName } from '../validation/names.ts'

type Labels = Readonly<Record<string, string>>

export type LabelSelector = (labels: Labels) => boolean

export const labelsOf = ({ metadata }: KubernetesObject): Labels => metadata.labels ?? {}

type Requirement = { readonly key: string; readonly operator: Operator; readonly values: readonly string[] }
type Operator = 'exists' | '!' | '=' | '==' | '!=' | 'in' | 'notin' | '>' | '<'

const OPERATORS = ['=', '==', '!=', 'in', 'notin', '>', '<'] as const
const EXPECTED_OPERATORS = 'in, notin, =, ==, !=, >, <'
const TOKEN = /[ \t\r\n]*(==|!=|[=!(),<>]|[^=!(),<>\s]+)/y
const SIGN = /^[=!(),<>]/
const INTEGER = /^[-+]?\d+$/

/** Throws an `Error` if the selector is invalid. */
export const parseLabelSelector = (text: string): LabelSelector => {
  const requirements = new Parser(text).requirements()
  return labels => requirements.every(requirement => isMet(requirement, labels))
}

const isMet = ({ key, operator, values }: Requirement, labels: Labels): boolean => {
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined
  switch (operator) {
    case 'exists':
      return value !== undefined
    case '!':
      return value === undefined
    case '=':
    case '==':
    case 'in':
      return value !== undefined && values.includes(value)
    case '!=':
    case 'notin':
      return value === undefined || !values.includes(value)
    case '>':
      return value !== undefined && INTEGER.test(value) && BigInt(value) > BigInt(values[0]!)
    case '<':
      return value !== undefined && INTEGER.test(value) && BigInt(value) < BigInt(values[0]!)
  }
}

class Parser {
  readonly #tokens: readonly string[]
  #at = 0

  constructor(text: string) {
    const tokens: string[] = []
    TOKEN.lastIndex = 0
    for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) tokens.push(match[1]!)
    this.#tokens = tokens
  }

  /** The next token, or an empty string at the end of the input. */
  get #next(): string {
    return this.#tokens[this.#at] ?? ''
  }

  #take(): string {
    const token = this.#next
    this.#at += 1
    return token
  }

  requirements(): readonly Requirement[] {
    const found: Requirement[] = []
    while (this.#next !== '') {
      if (!isName(this.#next) && this.#next !== '!')
        throw new Error(`found '${this.#next}', expected: !, identifier, or 'end of string'`)
      found.push(this.#requirement())
      const separator = this.#take()
      if (separator === '') return found
      if (separator !== ',') throw new Error(`found '${separator}', expected: ',' or 'end of string'`)
      if (!isName(this.#next) && this.#next !== '!')
        throw new Error(`found '${this.#next}', expected: identifier after ','`)
    }
    return found
  }

  #requirement(): Requirement {
    try {
      const isNegated = this.#next === '!'
      if (isNegated) this.#take()
      const key = this.#take()
      if (!isName(key)) throw new Error(`found '${key}', expected: identifier`)
      checkKey(key)
      if (isNegated) return { key, operator: '!', values: [] }
      if (this.#next === '' || this.#next === ',') return { key, operator: 'exists', values: [] }
      const sign = this.#take()
      const operator = OPERATORS.find(known => known === sign)
      if (operator === undefined) throw new Error(`found '${sign}', expected: ${EXPECTED_OPERATORS}`)
      const values = operator === 'in' || operator === 'notin' ? this.#list() : [this.#value()]
      for (const [position, value] of values.entries()) checkValue(key, operator, { value, position })
      return { key, operator, values }
    } catch (thrown) {
      throw new Error(`unable to parse requirement: ${(thrown as Error).message}`)
    }
  }

  #value(): string {
    if (this.#next === '' || this.#next === ',') return ''
    const value = this.#take()
    if (isName(value)) return value
    throw new Error(`found '${value}', expected: identifier`)
  }

  /** Parses `(a, b)`. Nothing between two commas is the empty value. */
  #list(): readonly string[] {
    const open = this.#take()
    if (open !== '(') throw new Error(`found '${open}' expected: '('`)
    const values: string[] = []
    for (;;) {
      values.push(isName(this.#next) ? this.#take() : '')
      const separator = this.#take()
      if (separator === ')') return values
      if (separator !== ',') throw new Error(`found '${separator}', expected: ',' or ')'`)
    }
  }
}

const isName = (token: string): boolean => token !== '' && !SIGN.test(token)

const checkKey = (key: string): void => {
  const [why] = qualifiedName(key)
  if (why !== undefined) throw new Error(`<nil>: Invalid value: ${JSON.stringify(key)}: ${why}`)
}

const checkValue = (
  key: string,
  operator: Operator,
  { value, position }: { readonly value: string; readonly position: number },
): void => {
  const isNumber = operator === '<' || operator === '>'
  if (isNumber && !INTEGER.test(value))
    throw new Error(`values[${position}]: Invalid value: ${JSON.stringify(value)}: must be an integer`)
  const [why] = labelValue(value)
  if (why !== undefined)
    throw new Error(`values[${position}][${key}]: Invalid value: ${JSON.stringify(value)}: ${why}`)
}
