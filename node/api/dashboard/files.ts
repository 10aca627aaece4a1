/**
 * Serves the dashboard's static files, which `cli/build.mjs` builds from `cli/dashboard/`. They contain no cluster
 * data.
 */
import { readFile } from 'node:fs/promises'
import type { Reply } from '../requests/reply.ts'

const FOLDER = new URL('../../../.build/dashboard/', import.meta.url)
const INDEX = 'index.html'
/** Matches file names without a directory part, which prevents path traversal. */
const FILE = /^\/ui\/([\w-]+\.(html|js|css|svg))$/

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
}

/**
 * The Content Security Policy: only this node's own scripts run. Inline styles are allowed because the terminal uses
 * them for colours.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

const HEADERS = {
  'content-security-policy': POLICY,
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  // Browsers must revalidate, because an upgrade changes the files but not their names.
  'cache-control': 'no-cache',
}

/** Returns null if there is no such file. */
export const dashboardFile = async (path: string): Promise<Reply | null> => {
  const [, name = INDEX, extension = 'html'] = FILE.exec(path) ?? []
  if (name === INDEX && path !== '/' && path !== `/ui/${INDEX}`) return null
  const bytes = await readFile(new URL(name, FOLDER)).catch(() => null)
  if (bytes !== null)
    return { status: 200, headers: { ...HEADERS, 'content-type': TYPES[extension] as string }, body: bytes }
  return name === INDEX ? notBuilt : null
}

const notBuilt: Reply = {
  status: 503,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  body: 'The dashboard is not built yet in this checkout. Try: npm run setup\n',
}
