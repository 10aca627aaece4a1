// Makes `.build/`, the JavaScript that an installed package runs: Node refuses to strip types below `node_modules`.
// npm calls it (`prepare`) before it packs the project or installs it from git. Plain JavaScript for old Nodes.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildDashboard } from './build-dashboard.mjs'

const ROOT = dirname(dirname(fileURLToPath(import.meta.url)))
const OUTPUT = join(ROOT, '.build')
/** The program, and what it starts as a worker. */
const ENTRIES = [
  'cli/main.ts',
  'node/consensus/disk/sqlite-worker.ts',
  'node/network/sites/rules/password-worker.ts',
  'node/runtime/guard/guard-process.ts',
  'node/runtime/process/sockets/socket-worker.ts',
]
/** dockerode loads these for engines over ssh and for building images. Tutti does neither: they are empty. */
const UNUSED = /^(ssh2|@grpc\/grpc-js|@grpc\/proto-loader|protobufjs)$/
/** Optional addons. msgpackr and ws are a little faster with them, and do without where they can't be loaded. */
const MISSING = /^(msgpackr-extract|bufferutil|utf-8-validate)$/
/** Opens terminals. A file of machine code for each processor, which is copied beside the output. */
const ADDON = /^(@lydell\/node-pty-linux-(?:x64|arm64))\/pty\.node$/

/** `npm install` and `npm ci` in a clone call `prepare` too. A clone runs its sources, so there is nothing to build. */
const isInstallOfClone =
  ['install', 'ci'].includes(process.env.npm_command) && process.env.npm_config_local_prefix === ROOT

/** `npm pack` or `npm publish` in a clone. */
const isPacked = ['pack', 'publish'].includes(process.env.npm_command)

/**
 * All output lies in one folder, one level below the root. Each module still gets the address of its source, so that it
 * finds the files beside it. A worker's address is that of its output, and what a source takes with `require` is bundled
 * like an import.
 */
const addresses = {
  name: 'addresses',
  setup(build) {
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8')
      const own = `new URL(${JSON.stringify(`../${relative(ROOT, path)}`)}, import.meta.url).href`
      const contents = text
        .replace('const require = createRequire(import.meta.url)\n', '')
        .replace(/new URL\('[^']*?([\w-]+)\.ts', import\.meta\.url\)/g, (_, name) => {
          if (!ENTRIES.some(entry => entry.endsWith(`/${name}.ts`)))
            throw new Error(`${name}.ts is not in ENTRIES`)
          return `new URL('./${name}.js', import.meta.URL)`
        })
        .replaceAll('import.meta.url', own)
        .replaceAll('import.meta.URL', 'import.meta.url')
      return { contents, loader: 'ts' }
    })
    build.onResolve({ filter: UNUSED }, ({ path }) => ({ path, namespace: 'unused' }))
    build.onLoad({ filter: /.*/, namespace: 'unused' }, () => ({ contents: 'module.exports = {}' }))
    build.onResolve({ filter: MISSING }, ({ path }) => ({ path, namespace: 'missing' }))
    build.onResolve({ filter: ADDON }, ({ path }) => {
      const file = addonFile(path)
      return file === null ? { path, namespace: 'missing' } : { path: file }
    })
    build.onLoad({ filter: /.*/, namespace: 'missing' }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`${path} is not part of Tutti's package`)})`,
    }))
  },
}

/**
 * npm installs the addon for this machine's processor only. A package that others install needs all of them. Null when the
 * registry does not answer: then `exec` opens no terminals on machines with that processor.
 */
function addonFile(path) {
  const installed = join(ROOT, 'node_modules', path)
  if (existsSync(installed)) return installed
  if (!isPacked) return null
  const [, name] = ADDON.exec(path)
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'))
  const { version, integrity } = packages[`node_modules/${name}`]
  const folder = join(OUTPUT, 'addons', name)
  mkdirSync(folder, { recursive: true })
  // Without the settings of the command that packs Tutti itself, such as where to.
  const env = Object.fromEntries(Object.entries(process.env).filter(([key]) => !/^npm_/i.test(key)))
  const npm = spawnSync('npm', ['pack', `${name}@${version}`, '--json'], { cwd: folder, env })
  if (npm.status !== 0) return null
  const [packed] = JSON.parse(npm.stdout)
  if (packed.integrity !== integrity) throw new Error(`${name} is not what package-lock.json names`)
  spawnSync('tar', ['-xzf', packed.filename, '--strip-components=1'], { cwd: folder })
  return join(folder, 'pty.node')
}

/** The licences of the packages that went into the output ask to be handed on with it. */
function licences(inputs) {
  const folders = new Set(
    Object.keys(inputs).map(path => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0]),
  )
  return [...folders]
    .filter(folder => folder !== undefined && existsSync(join(ROOT, folder, 'package.json')))
    .sort()
    .map(folder => {
      const { name, version, license } = JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8'))
      const texts = readdirSync(join(ROOT, folder))
        .filter(file => /^(licen[cs]e|notice|copying)/i.test(file))
        .map(file => readFileSync(join(ROOT, folder, file), 'utf8').trim())
      return [`${name} ${version} (${license})`, ...texts].join('\n\n')
    })
    .join(`\n\n${'-'.repeat(80)}\n\n`)
}

if (!isInstallOfClone) {
  // A clone may have no packages yet, or older ones. When npm installs a git URL, it has just installed them.
  if (isPacked || !existsSync(join(ROOT, 'node_modules', 'esbuild'))) await import('./setup.mjs')
  const { build } = await import('esbuild')
  // The dashboard replaces its files itself.
  for (const name of existsSync(OUTPUT) ? readdirSync(OUTPUT) : [])
    if (name !== 'dashboard') rmSync(join(OUTPUT, name), { recursive: true, force: true })
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: ENTRIES,
    outdir: OUTPUT,
    entryNames: '[name]',
    bundle: true,
    splitting: true,
    metafile: true,
    format: 'esm',
    platform: 'node',
    target: 'node24',
    legalComments: 'none',
    logLevel: 'warning',
    // Packages in the older module format ask for their parts by this name.
    banner: {
      js: "import { createRequire as makeRequire } from 'node:module'\nconst require = makeRequire(import.meta.url)",
    },
    plugins: [addresses],
    loader: { '.node': 'copy' },
  })
  rmSync(join(OUTPUT, 'addons'), { recursive: true, force: true })
  const inputs = { ...metafile.inputs, ...(await buildDashboard()) }
  writeFileSync(join(OUTPUT, 'LICENSES.txt'), `${licences(inputs)}\n`)
}
