/** Builds a test image without a registry, from a static busybox and its symlinks. */
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { must } from '../run-command.ts'

/** Writes a tar archive for `docker import`, and returns its path. */
export const busyboxArchive = (directory: string): string => {
  const root = join(directory, 'image')
  for (const folder of ['bin', 'tmp', 'etc', 'dev', 'proc', 'sys', 'root'])
    mkdirSync(join(root, folder), { recursive: true })
  cpSync('/bin/busybox', join(root, 'bin', 'busybox'), { dereference: true })
  for (const applet of must('/bin/busybox', ['--list']).split('\n'))
    if (applet !== '' && applet !== 'busybox') symlinkSync('busybox', join(root, 'bin', applet))
  const archive = join(directory, 'image.tar')
  must('tar', ['c', '-f', archive, '-C', root, '.'])
  return archive
}
