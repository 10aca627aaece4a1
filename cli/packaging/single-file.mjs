// Builds the self-extracting `tutti-linux-x64`: `single-file.sh`, followed by the archive that it unpacks.
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { must } from './collect-program.mjs'

const SCRIPT = fileURLToPath(new URL('./single-file.sh', import.meta.url))

/** Returns the path of the built file. */
export function makeSingleFile({ program, version, folder, work, isFast }) {
  const archive = join(work, 'program.tar')
  // Reproducible build: the same content yields the same archive.
  const reproducible = ['--sort=name', '--mtime=@0', '--owner=0', '--group=0', '--numeric-owner']
  must('tar', [...reproducible, '-C', program, '-cf', archive, '.'])
  // gzip is the only decompressor that every distribution has.
  must('gzip', ['-n', isFast ? '-1' : '-9', archive])
  const packed = readFileSync(`${archive}.gz`)
  const id = createHash('sha256').update(packed).digest('hex').slice(0, 16)
  const script = readFileSync(SCRIPT, 'utf8')
    .replace('@VERSION@', version)
    .replace('@ID@', `${version}-${id}`)
  // The archive starts right after the script. The offset is padded to the placeholder's length, so that the
  // script's length does not change.
  const start = String(Buffer.byteLength(script) + 1).padEnd('@START'.length)
  const file = join(folder, `tutti-linux-${process.arch}`)
  writeFileSync(file, Buffer.concat([Buffer.from(script.replace('@START', start)), packed]), { mode: 0o755 })
  return file
}
