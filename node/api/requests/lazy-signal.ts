/**
 * Gives a request a `signal` that is created only if somebody reads it. All requests share one getter. V8 stores the
 * getter of an object literal in the old generation, where its closure would keep the whole request alive until the
 * next major collection.
 */

type Signalled = { readonly signal: AbortSignal }

const SOURCE = Symbol('the source of the signal')

/** Enumerable, so that a spread copy has the signal too. */
const SIGNAL: PropertyDescriptor = {
  enumerable: true,
  get(this: { readonly [SOURCE]: Signalled }): AbortSignal {
    return this[SOURCE].signal
  },
}

/** Adds `signal` to `fields` in place. Each read returns `source.signal`. */
export const withSignalOf = <Fields extends object>(
  source: Signalled,
  fields: Fields,
): Fields & Signalled => {
  Object.defineProperty(fields, SOURCE, { value: source })
  return Object.defineProperty(fields, 'signal', SIGNAL) as Fields & Signalled
}
