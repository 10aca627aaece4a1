/**
 * Detects the kind of a package file, and generates the shell scripts that install it. The scripts do not call Tutti,
 * because the installed version may be older.
 */
import { open } from 'node:fs/promises'
import { messageOf } from '../../../node/diagnostics/errors.ts'
import { usage } from '../../command.ts'

export type PackageKind = 'deb' | 'npm' | 'file'

export type PackageFile = { readonly kind: PackageKind; readonly bytes: number }

export type Scripts = {
  /** Fails if the machine cannot be upgraded with this package. Changes nothing. */
  readonly check: string
  /** Installs the package from standard input, and restarts the daemon. */
  readonly install: string
}

const MAGIC_BYTES: readonly (readonly [PackageKind, string])[] = [
  ['deb', Buffer.from('!<arch>\n').toString('hex')],
  ['npm', '1f8b'],
  ['file', Buffer.from('#!').toString('hex')],
]

/** Detects the kind from the file's magic bytes. Throws E_USAGE if the file is not a package. */
export const readPackage = async (path: string): Promise<PackageFile> => {
  const start = Buffer.alloc(8)
  let bytes = 0
  try {
    await using file = await open(path)
    await file.read(start, 0, start.length)
    bytes = (await file.stat()).size
  } catch (thrown) {
    throw usage(`the package ${path} cannot be read`, { why: messageOf(thrown) })
  }
  const found = MAGIC_BYTES.find(([, known]) => start.toString('hex').startsWith(known))
  if (found !== undefined) return { kind: found[0], bytes }
  throw usage(`${path} is not a Tutti package`, {
    why: 'it must be a .deb, an npm .tgz, or the single-file executable',
    try: 'tutti help installing',
  })
}

/** Quotes a string as one argument for sh. */
export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`

/**
 * Detects how Tutti was installed. The new package must be of the same kind, or one installation would shadow the
 * other.
 */
const FIND = `set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
fail() { echo "$1" >&2; exit 1; }
program=$(command -v tutti) || fail 'tutti is not on the PATH of root'
case $(readlink -f "$program") in
  /usr/lib/tutti/*) kind=deb what='a Debian package: use the .deb' ;;
  */node_modules/tutti/*) kind=npm what='an npm package: use the .tgz' ;;
  */cli/bin.mjs) fail "$program runs a clone: pull the new version there, and restart the node" ;;
  *) kind=file what='a single file: use tutti-linux-x64' ;;
esac
`

/** Requires the systemd service `tutti`. A crash-looping service is accepted, because another version may fix it. */
const SERVICE_ONLY = `state=$(systemctl is-active tutti) || case $state in
  activating | deactivating | failed) ;;
  *) fail 'the systemd service tutti is not running: use --restart COMMAND to restart the node another way' ;;
esac
`

const INSTALL: Readonly<Record<PackageKind, string>> = {
  deb: 'DEBIAN_FRONTEND=noninteractive dpkg --force-confold -i "$folder/tutti.deb" </dev/null',
  npm: 'npm install -g "$folder/tutti.tgz" </dev/null',
  // An atomic rename, because a running shell reads its script incrementally.
  file: 'install -m 755 "$folder/tutti.file" "$program.new" && mv "$program.new" "$program"',
}
const EXTENSIONS: Readonly<Record<PackageKind, string>> = { deb: 'deb', npm: 'tgz', file: 'file' }

/** `restart` is the command that restarts the daemon. If null, the daemon is the systemd service `tutti`. */
export const scriptsFor = ({ kind, bytes }: PackageFile, restart: string | null): Scripts => ({
  check: `${FIND}[ $kind = ${kind} ] || fail "$program was installed as $what"\n${restart === null ? SERVICE_ONLY : ''}`,
  install: `${FIND}
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/tutti.${EXTENSIONS[kind]}"
[ "$(wc -c <"$folder/tutti.${EXTENSIONS[kind]}")" -eq ${bytes} ] || fail 'the package is truncated, and was not installed'
${restart === null ? RESTART_SERVICE(INSTALL[kind]) : `${INSTALL[kind]}\n${restart}`}
`,
})

/**
 * Installs, then restarts the service unless its process has already changed. The Debian package restarts a running
 * service itself. A crash-looping service may come back before the installation completes, so it is always restarted.
 */
const RESTART_SERVICE = (
  install: string,
): string => `pid() { systemctl show --property=MainPID --value tutti; }
before=$(pid)
${install}
{ [ "$before" != 0 ] && [ "$(pid)" != "$before" ]; } || systemctl restart tutti`
