// Builds `.build/dashboard/`, the static files that every node serves to browsers. Called by `npm run setup` in a
// clone, and by build.mjs for a package. Plain JavaScript, so that old versions of Node.js can run it.
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)))
const SOURCE = join(ROOT, 'cli', 'dashboard')
/** The dashboard shares the CLI's formatting code in `cli/output/`. */
const SOURCES = [SOURCE, join(ROOT, 'cli', 'output')]
const OUTPUT = join(ROOT, '.build', 'dashboard')
const FILES = ['index.html', 'icon.svg']

function newestMs(folder) {
  return readdirSync(folder, { withFileTypes: true })
    .map(entry => join(folder, entry.name))
    .map(path => (statSync(path).isDirectory() ? newestMs(path) : statSync(path).mtimeMs))
    .reduce((a, b) => Math.max(a, b), 0)
}

/** Whether the build is missing or older than its sources. */
export function isDashboardOld() {
  const built = join(OUTPUT, FILES[0])
  return !existsSync(built) || SOURCES.some(folder => statSync(built).mtimeMs < newestMs(folder))
}

/** Builds the dashboard, and returns esbuild's input files by path. */
export async function buildDashboard() {
  const { build } = await import('esbuild')
  const { metafile, outputFiles } = await build({
    write: false,
    absWorkingDir: ROOT,
    entryPoints: [join(SOURCE, 'main.tsx'), join(SOURCE, 'styles', 'main.css')],
    outdir: OUTPUT,
    entryNames: '[name]',
    chunkNames: '[name]-[hash]',
    bundle: true,
    splitting: true,
    minify: true,
    metafile: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2024',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'none',
    logLevel: 'warning',
  })
  mkdirSync(OUTPUT, { recursive: true })
  const built = [
    ...outputFiles.map(({ path, contents }) => [basename(path), contents]),
    // Written last, because the timestamp of index.html marks the build as complete.
    ...[...FILES].reverse().map(name => [name, readFileSync(join(SOURCE, name))]),
  ]
  // Atomic writes, because a node may be serving the files during the build.
  for (const [name, contents] of built) {
    const path = join(OUTPUT, name)
    writeFileSync(`${path}.${process.pid}`, contents)
    renameSync(`${path}.${process.pid}`, path)
  }
  const names = built.map(([name]) => name)
  for (const name of readdirSync(OUTPUT))
    if (!names.includes(name)) rmSync(join(OUTPUT, name), { force: true })
  return metafile.inputs
}
