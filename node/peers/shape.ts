/**
 * What a message from another node must look like. A shape is the check at the receiving end and, by `ShapeOf`, the type as well. It
 * keeps only the fields that it names: newer nodes may send more.
 */
import { Failure } from '../diagnostics/errors.ts'

/** Undefined for a value of another shape. */
export type Shape<T> = (value: unknown) => T | undefined

export type ShapeOf<S> = S extends Shape<infer T> ? T : never

type Shapes = Readonly<Record<string, Shape<unknown>>>
type FieldsOf<S extends Shapes> = { readonly [Name in keyof S]: ShapeOf<S[Name]> }

export const when =
  <T>(fits: (value: unknown) => value is T): Shape<T> =>
  value =>
    fits(value) ? value : undefined

export const text = when(value => typeof value === 'string')
export const flag = when(value => typeof value === 'boolean')
export const bytes = when(value => value instanceof Uint8Array)
export const number = when((value): value is number => Number.isFinite(value))
/** A whole number from 0. */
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

/** With names of any kind. */
export const table = <T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> =>
  when(
    (value): value is Record<string, T> =>
      isFields(value) && Object.values(value).every(item => shape(item) !== undefined),
  )

/** `more`: fields that may be absent. */
export const fields = <Must extends Shapes, More extends Shapes = Record<never, never>>(
  must: Must,
  more?: More,
): Shape<FieldsOf<Must> & Partial<FieldsOf<More>>> => {
  const shapes = Object.entries({ ...must, ...more })
  return value => {
    if (!isFields(value)) return undefined
    const known = shapes
      .filter(([name]) => value[name] !== undefined || Object.hasOwn(must, name))
      .map(([name, shape]) => [name, shape(value[name])] as const)
    if (known.some(([, field]) => field === undefined)) return undefined
    return Object.fromEntries(known) as FieldsOf<Must> & Partial<FieldsOf<More>>
  }
}

type Kinds = Readonly<Record<string, Shape<object>>>
type MessageOf<K extends Kinds> = {
  [Type in keyof K]: { readonly type: Type } & ShapeOf<K[Type]>
}[keyof K]

/** Messages that tell by `type` which shape they have. */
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

/** Throws E_INVALID for a value of another shape. */
export const readAs = <T>(what: string, shape: Shape<T>, value: unknown): T => {
  const read = shape(value)
  if (read !== undefined) return read
  throw new Failure('E_INVALID', `a node sent a malformed ${what}`, { facts: { what } })
}
