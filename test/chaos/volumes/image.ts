/**
 * An image with Debian's PostgreSQL and SQLite, busybox, and the scripts in `scripts/`. It has only the files that they
 * need, because importing all of Debian into three engines would take longer than a failover.
 */
import { chmodSync, chownSync, cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { POSTGRESQL_ROOT, SQLITE } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { must } from '../../harness/run-command.ts'
import type { Lab } from '../lab.ts'

export const IMAGE = 'tutti-test/databases'
export const POSTGRESQL_BIN = '/usr/lib/postgresql/15/bin'
const UID = 999
const PROGRAMS = ['initdb', 'postgres', 'psql', 'pg_isready', 'pg_amcheck', 'pgbench']
const MODULES = ['amcheck', 'dict_snowball', 'plpgsql']
const SETTINGS = [`ENV PATH=${POSTGRESQL_BIN}:/usr/bin:/bin PGDATA=/data/15 PGHOST=/tmp`, 'USER postgres']

const listLibraries = (from: string, files: readonly string[]): readonly string[] =>
  must('chroot', [from, 'ldd', ...files]).match(/\/\S+(?= \(0x)/g) ?? []

const addPostgresql = (root: string, scratch: string): void => {
  mkdirSync(scratch)
  const excluded = ['./dev', './var', 'bitcode', 'libLLVM*', 'libz3*', 'perl*', 'i18n']
  must('tar', ['xf', need(POSTGRESQL_ROOT), '-C', scratch, ...excluded.map(name => `--exclude=${name}`)])
  const programs = PROGRAMS.map(name => join(POSTGRESQL_BIN, name))
  const modules = MODULES.map(name => `/usr/lib/postgresql/15/lib/${name}.so`)
  const data = ['/usr/share/postgresql/15', '/usr/share/zoneinfo/UTC']
  // Links must be resolved within the root file system.
  const paths = new Set([...programs, ...modules, ...data, ...listLibraries(scratch, programs)])
  must('chroot', [scratch, 'sh', '-c', 'mkdir /out && cp -rL --parents "$@" /out', 'sh', ...paths])
  must('mv', [join(scratch, 'out'), root])
  rmSync(scratch, { recursive: true })
}

/** Imports the image into all hosts. Returns its root directory, in which `chroot` can run the clients. */
export const loadDatabaseImage = (lab: Lab): string => {
  const root = join(lab.directory, 'databases')
  addPostgresql(root, `${root}.debian`)
  const sqlite = [need(SQLITE), ...listLibraries('/', [need(SQLITE)])]
  must('cp', ['--dereference', '--parents', ...sqlite, '/bin/busybox', root])
  for (const applet of must('/bin/busybox', ['--list']).split('\n'))
    if (applet !== '' && applet !== 'busybox') symlinkSync('busybox', join(root, 'bin', applet))
  cpSync(fileURLToPath(new URL('scripts', import.meta.url)), join(root, 'usr/bin'), { recursive: true })
  for (const folder of ['data', 'etc', 'tmp']) mkdirSync(join(root, folder))
  chownSync(join(root, 'data'), UID, UID)
  chmodSync(join(root, 'tmp'), 0o1777)
  writeFileSync(join(root, 'etc/passwd'), `root:x:0:0::/:/bin/sh\npostgres:x:${UID}:${UID}::/tmp:/bin/sh\n`)
  const archive = `${root}.tar`
  must('tar', ['cf', archive, '-C', root, '.'])
  for (const host of lab.hosts)
    host.docker('import', ...SETTINGS.flatMap(setting => ['--change', setting]), archive, IMAGE)
  rmSync(archive)
  return root
}
