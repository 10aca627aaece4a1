/** Hash-based routing. Every view has its own URL fragment, so that it can be bookmarked and shared. */
import { signal } from '@preact/signals'

export type Route = {
  /** The decoded path segments, such as `['workloads', 'web']`. */
  readonly parts: readonly string[]
  readonly query: URLSearchParams
}

/** Decodes a path segment. Invalid percent-encoding, such as a lone `%`, is left unchanged. */
const decoded = (part: string): string => {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

const parseRoute = (hash: string): Route => {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split('?')
  return {
    parts: path
      .split('/')
      .filter(part => part !== '')
      .map(decoded),
    query: new URLSearchParams(query),
  }
}

export const route = signal<Route>({ parts: [], query: new URLSearchParams() })

/**
 * True after a click on a link or a keyboard shortcut, which scroll to the top of the new page. The back button keeps
 * the browser's restored scroll position.
 */
let isForward = false

/** Starts tracking the URL. Call it after the login credential has been removed from the fragment. */
export const followAddress = (): void => {
  const read = (): void => {
    const next = parseRoute(location.hash)
    if (isForward && next.parts.join('/') !== route.value.parts.join('/')) scrollTo(0, 0)
    isForward = false
    route.value = next
  }
  addEventListener('click', ({ target }) => {
    isForward = target instanceof Element && target.closest('a') !== null
  })
  addEventListener('hashchange', read)
  read()
}

/** Builds a link such as `#/workloads/shop%2Fweb?tab=logs`. */
export const linkTo = (parts: readonly string[], query: Readonly<Record<string, string>> = {}): string => {
  const path = `#/${parts.map(encodeURIComponent).join('/')}`
  return Object.keys(query).length === 0 ? path : `${path}?${new URLSearchParams(query)}`
}

export const goTo = (link: string): void => {
  isForward = true
  location.hash = link
}
