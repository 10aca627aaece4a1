/**
 * Schema combinators for messages from other nodes. A shape validates a received value, and `ShapeOf` derives its
 * TypeScript type. Unknown fields are stripped instead of rejected, because newer nodes may send more fields.
 */
import { Failure } from '../diagnostics/errors.ts'

/** A parser that returns undefined if the value does not match. */
export type Shape<T> = (value: unknown) => T | undefined

export type ShapeOf<S> = S extends Shape<infer T> ? T : never

type Shapes = Readonly<Record<string, Shape<unknown>>>
type FieldsOf<S extends Shapes> = { readonly [Name in keyof S]: ShapeOf<S[Name]> }

export const when =
  <T>(matches: (value: unknown) => value is T): Shape<T> =>
  value =>
    matches(value) ? value : undefined

export const text = when(value => typeof value === 'string')
export const flag = when(value => typeof value === 'boolean')
export const bytes = when(value => value instanceof Uint8Array)
export const number = when((value): value is number => Number.isFinite(value))
/** A non-negative integer. */
export const count = when((value): value is number => Number.isSafeInteger(value) && Number(value) >= 0)

export const only = <const Value extends string | boolean>(...values: readonly Value[]): Shape<Value> =>
  when((value): value is Value => values.includes(value as Value))

export const orNull =
  <T>(shape: Shape<T>): Shape<T | null> =>
  value =>
    value === null ? null : shape(value)

export const either =
  <A, B>(first: Shape<A>, second: Shape<B>): Shape<A | B> =>
  value =>
    first(value) ?? second(value)

export const list =
  <T>(shape: Shape<T>, countMax = Number.POSITIVE_INFINITY): Shape<readonly T[]> =>
  value => {
    if (!Array.isArray(value) || value.length > countMax) return undefined
    const items = value.map(item => shape(item))
    return items.includes(undefined) ? undefined : (items as T[])
  }

/** An object with arbitrary keys, whose values all match `shape`. */
export const table = <T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> =>
  when(
    (value): value is Record<string, T> =>
      isFields(value) && Object.values(value).every(item => shape(item) !== undefined),
  )

/** An object with the given required and optional fields. */
export const fields = <Must extends Shapes, More extends Shapes = Record<never, never>>(
  required: Must,
  optional?: More,
): Shape<FieldsOf<Must> & Partial<FieldsOf<More>>> => {
  const shapes = Object.entries({ ...required, ...optional })
  return value => {
    if (!isFields(value)) return undefined
    const known = shapes
      .filter(([name]) => value[name] !== undefined || Object.hasOwn(required, name))
      .map(([name, shape]) => [name, shape(value[name])] as const)
    if (known.some(([, field]) => field === undefined)) return undefined
    return Object.fromEntries(known) as FieldsOf<Must> & Partial<FieldsOf<More>>
  }
}

type Kinds = Readonly<Record<string, Shape<object>>>
type MessageOf<K extends Kinds> = {
  [Type in keyof K]: { readonly type: Type } & ShapeOf<K[Type]>
}[keyof K]

/** A union of messages that is discriminated by `type`. */
export const messages =
  <K extends Kinds>(kinds: K): Shape<MessageOf<K>> =>
  value => {
    if (!isFields(value) || typeof value.type !== 'string' || !Object.hasOwn(kinds, value.type))
      return undefined
    const content = kinds[value.type]?.(value)
    return content && ({ type: value.type, ...content } as MessageOf<K>)
  }

const isFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Throws E_INVALID if the value does not match the shape. */
export const readAs = <T>(what: string, shape: Shape<T>, value: unknown): T => {
  const read = shape(value)
  if (read !== undefined) return read
  throw new Failure('E_INVALID', `a node sent a malformed ${what}`, { facts: { what } })
}
