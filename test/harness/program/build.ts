/**
 * Builds the bundled program, as in the npm package. It uses a separate folder, because a clone runs from its sources.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * `cli/bin.mjs` without its memory optimisations, which take half of the startup time. Tests start hundreds of nodes.
 */
const LAUNCHER = `import { enableCompileCache } from 'node:module'
import { fileURLToPath } from 'node:url'
enableCompileCache(fileURLToPath(new URL('.build/cache', import.meta.url)))
await import('./.build/main.js')
`

const SOURCES = ['package.json', 'LICENSE', 'cli', 'gossip', 'node', 'raft', 'scheduler']

/** Returns the path of the launcher. */
export const buildProgram = (root: string): string => {
  const folder = join(root, 'node_modules', '.cache', 'tutti-tests', 'program')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  for (const name of SOURCES) cpSync(join(root, name), join(folder, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  const { status, stderr } = spawnSync(process.execPath, [join(folder, 'cli', 'build.mjs')], {
    encoding: 'utf8',
  })
  if (status !== 0) throw new Error(`the program cannot be built: ${stderr}`)
  // Without this file, the launcher does not treat the folder as a clone.
  rmSync(join(folder, 'cli', 'main.ts'))
  const launcher = join(folder, 'start.mjs')
  writeFileSync(launcher, LAUNCHER)
  return launcher
}
