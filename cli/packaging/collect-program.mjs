// Collects the files that all self-contained packages share: the contents of the npm package, and `bin/node`.
import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = dirname(dirname(dirname(fileURLToPath(import.meta.url))))

/** Runs a command synchronously and returns its stdout. Throws if it fails. */
export function must(program, args, options = {}) {
  const done = spawnSync(program, args, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024, ...options })
  if (done.status === 0) return done.stdout
  throw new Error(`${program} failed: ${done.error?.message ?? done.stderr.trim()}`)
}

/** Copies the files into `folder` and returns it. Requires an up-to-date `.build/`. */
export function collectProgram(folder) {
  const parent = dirname(folder)
  const packed = must('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', parent], {
    cwd: ROOT,
  })
  mkdirSync(join(folder, 'bin'), { recursive: true })
  must('tar', ['-xzf', join(parent, packed.trim()), '-C', folder, '--strip-components=1'])
  // This script only cleans up after `npm install`, so packages do not need it.
  rmSync(join(folder, 'cli', 'trim.mjs'))

  const node = join(ROOT, 'node_modules', `node-linux-${process.arch}`)
  copyFileSync(join(node, 'bin', 'node'), join(folder, 'bin', 'node'))
  const licences = join(folder, '.build', 'LICENSES.txt')
  const line = '-'.repeat(80)
  const own = readFileSync(join(node, 'LICENSE'), 'utf8').trim()
  writeFileSync(licences, `${readFileSync(licences, 'utf8')}\n${line}\n\nNode.js\n\n${own}\n`)
  return folder
}
