/** Runs the dashboard in Node.js, with a minimal fake DOM and a fake node whose responses the test provides. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build } from 'esbuild'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
const WITHIN_MS = 30_000

/** A fake DOM element, or a text node if it has no name. Properties that Preact sets become attributes. */
export class FakeElement extends EventTarget {
  readonly localName: string | undefined
  readonly nodeType: number
  readonly childNodes: FakeElement[] = []
  readonly attributes = new Map<string, string>()
  readonly style = { setProperty() {} }
  readonly dataset: Record<string, string> = {}
  parentNode: FakeElement | null = null
  data = ''
  value = ''
  checked = false
  disabled = false
  scrollTop = 0

  constructor(localName?: string) {
    super()
    this.localName = localName
    this.nodeType = localName === undefined ? 3 : 1
  }
  get firstChild(): FakeElement | null {
    return this.childNodes[0] ?? null
  }
  get nextSibling(): FakeElement | null {
    const { childNodes = [] } = this.parentNode ?? {}
    return childNodes[childNodes.indexOf(this) + 1] ?? null
  }
  get textContent(): string {
    return this.data + this.childNodes.map(({ textContent }) => textContent).join('')
  }
  insertBefore(part: FakeElement, before: FakeElement | null): void {
    part.remove()
    part.parentNode = this
    this.childNodes.splice(
      before === null ? this.childNodes.length : this.childNodes.indexOf(before),
      0,
      part,
    )
  }
  remove(): void {
    const { childNodes = [] } = this.parentNode ?? {}
    if (childNodes.includes(this)) childNodes.splice(childNodes.indexOf(this), 1)
    this.parentNode = null
  }
  setAttribute(name: string, value: unknown): void {
    this.attributes.set(name, String(value))
  }
  removeAttribute(name: string): void {
    this.attributes.delete(name)
  }
  closest(): null {
    return null
  }
  querySelector(): null {
    return null
  }
  scrollTo({ top }: { readonly top: number }): void {
    this.scrollTop = top
  }
  showModal(): void {}
  /** Returns this node and all its descendants. */
  all(): readonly FakeElement[] {
    return [this, ...this.childNodes.flatMap(part => part.all())]
  }
}

/** A stream of JSON lines that stays open until the test ends it. */
export type Stream = {
  readonly response: Response
  send(value: unknown): void
  end(): void
  breakOff(): void
}

export const stream = (...values: readonly unknown[]): Stream => {
  let controller: ReadableStreamDefaultController<Uint8Array> | undefined
  const body = new ReadableStream<Uint8Array>({
    start(given) {
      controller = given
    },
  })
  const send = (value: unknown): void =>
    controller?.enqueue(new TextEncoder().encode(`${JSON.stringify(value)}\n`))
  values.forEach(send)
  return {
    response: new Response(body),
    send,
    end: () => controller?.close(),
    breakOff: () => controller?.error(new TypeError('network error')),
  }
}

export const list = (...items: readonly unknown[]): Response => Response.json({ items })

export const refusal = (status: number, message: string): Response =>
  Response.json({ error: { code: 'E_TEST', message } }, { status })

export type PageRequest = {
  readonly path: string
  readonly body: unknown
  readonly token: string | null
  readonly requestId: string | null
  readonly signal: AbortSignal | null | undefined
}

/** Handles a request of the page. Null means that the node does not respond. */
export type Responder = (request: PageRequest) => Response | Promise<Response> | null

export type Page = {
  readonly body: FakeElement
  readonly location: { hash: string }
  text(): string
  /** Waits for a text on the page. */
  shows(text: string): Promise<void>
  hides(text: string): Promise<void>
  /** Returns the first element with this tag name and exactly this text. */
  find(name: string, text?: string): FakeElement
  click(name: string, text: string): void
  type(field: FakeElement, value: string): void
  /** Submits the page's form, after typed text has been rendered. */
  submit(): Promise<void>
  title(): string
  press(key: string): void
  /** Changes the page's visibility, as when the user switches tabs. */
  hide(isHidden: boolean): void
  /** The positions that the page has scrolled to. */
  readonly scrolledTo: readonly number[]
}

export const until = async (what: string, isTrue: () => boolean, seen: () => string): Promise<void> => {
  const deadlineMs = performance.now() + WITHIN_MS
  while (!isTrue()) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting for ${what}; the page: ${seen()}`)
    await pause(10)
  }
}

/** A fake BroadcastChannel. A test opens one to act as another tab. */
export class Channel extends EventTarget {
  static readonly #open = new Set<Channel>()

  constructor(_name: string) {
    super()
    Channel.#open.add(this)
  }
  static closeAll(): void {
    Channel.#open.clear()
  }
  postMessage(data: unknown): void {
    for (const other of Channel.#open)
      if (other !== this) other.dispatchEvent(new MessageEvent('message', { data }))
  }
}

let program: Promise<string> | undefined

const bundle = async (): Promise<string> => {
  const { outputFiles } = await build({
    absWorkingDir: ROOT,
    entryPoints: ['cli/dashboard/main.tsx'],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    // These modules need a real browser, and are loaded only for a terminal and to apply a file.
    external: ['./cli/dashboard/pages/workloads/screen.ts', './cli/dashboard/apply/plan.ts'],
    // An earlier page keeps polling. It must not get the responses that a later test provides for its own page.
    banner: { js: 'const { fetch } = globalThis' },
    logLevel: 'warning',
  })
  return outputFiles[0]?.text ?? ''
}

/**
 * Opens the dashboard. Only one page can be open, because it replaces browser globals. Its timers do not keep the
 * process alive.
 */
export const openPage = async (
  hash: string,
  respond: Responder,
  { session = 'tutti' as string | null } = {},
): Promise<Page> => {
  Channel.closeAll()
  const window = new EventTarget()
  const body = new FakeElement('body')
  const stored = new Map<string, string>(session === null ? [] : [['tutti session', session]])
  const storage = {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
    removeItem: (key: string) => void stored.delete(key),
  }
  const scrolledTo: number[] = []
  let current = hash
  const location = {
    protocol: 'http:',
    host: '127.0.0.1:7700',
    hostname: '127.0.0.1',
    href: 'http://127.0.0.1:7700/',
    get hash() {
      return current
    },
    set hash(next: string) {
      current = next.startsWith('#') || next === '' ? next : `#${next}`
      window.dispatchEvent(new Event('hashchange'))
    },
  }
  const unref =
    (timer: typeof setTimeout | typeof setInterval) =>
    (run: () => void, ms?: number): NodeJS.Timeout =>
      timer(run, ms).unref()
  const globals = {
    location,
    history: {
      replaceState(_: unknown, __: unknown, path: string) {
        current = path.slice(1)
      },
    },
    sessionStorage: storage,
    localStorage: storage,
    document: Object.assign(new EventTarget(), {
      title: '',
      body,
      hidden: false,
      documentElement: new FakeElement('html'),
      createElement: (name: string) => new FakeElement(name),
      createElementNS: (_: string, name: string) => new FakeElement(name),
      createTextNode: (data: string) => Object.assign(new FakeElement(), { data }),
      querySelector: () => null,
    }),
    scrollTo(_: number, y: number) {
      scrolledTo.push(y)
    },
    Element: FakeElement,
    matchMedia: () => ({ matches: true }),
    addEventListener: window.addEventListener.bind(window),
    BroadcastChannel: Channel,
    setTimeout: unref(ownSetTimeout),
    setInterval: unref(ownSetInterval),
    async fetch(path: string, { body: sent, headers, signal }: RequestInit = {}): Promise<Response> {
      const requestHeaders = new Headers(headers)
      const response = await respond({
        path: path.replace('/tutti/v1/', ''),
        body: sent === undefined ? null : JSON.parse(String(sent)),
        token: requestHeaders.get('authorization'),
        requestId: requestHeaders.get('tutti-request-id'),
        signal,
      })
      signal?.throwIfAborted()
      if (response === null) throw new TypeError('Failed to fetch')
      const { body: given } = response
      if (!signal || given === null) return response
      return new Response(given.pipeThrough(new TransformStream(), { signal }), response)
    },
  }
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true })
  program ??= bundle()
  const folder = mkdtempSync(join(tmpdir(), 'tutti-page-'))
  const awake = ownSetInterval(() => undefined, WITHIN_MS)
  try {
    const file = join(folder, 'main.mjs')
    writeFileSync(file, await program)
    await import(pathToFileURL(file).href)
  } finally {
    clearInterval(awake)
    rmSync(folder, { recursive: true })
  }
  const text = (): string => body.textContent
  const find = (name: string, expected?: string): FakeElement => {
    const found = body
      .all()
      .find(part => part.localName === name && (expected === undefined || part.textContent === expected))
    if (found === undefined) throw new Error(`there is no ${name} "${expected}" on the page: ${text()}`)
    return found
  }
  return {
    body,
    location,
    text,
    shows: expected => until(`"${expected}"`, () => text().includes(expected), text),
    hides: expected => until(`no "${expected}"`, () => !text().includes(expected), text),
    find,
    click: (name, expected) => void find(name, expected).dispatchEvent(new Event('click')),
    type(field, value) {
      field.value = value
      field.dispatchEvent(new Event('input'))
    },
    async submit() {
      await pause(0)
      find('form').dispatchEvent(new Event('submit'))
    },
    title: () => globals.document.title,
    press: key => void window.dispatchEvent(Object.assign(new Event('keydown'), { key })),
    hide(isHidden) {
      globals.document.hidden = isHidden
      globals.document.dispatchEvent(new Event('visibilitychange'))
    },
    scrolledTo,
  }
}

const [ownSetTimeout, ownSetInterval] = [setTimeout, setInterval]
