/** Which kind of package a file is, and the shell scripts that install it on a machine. They need nothing of Tutti, as that may be an older one. */
import { open } from 'node:fs/promises'
import { messageOf } from '../../../node/diagnostics/errors.ts'
import { usage } from '../../command.ts'

export type PackageKind = 'deb' | 'npm' | 'file'

export type PackageFile = { readonly kind: PackageKind; readonly bytes: number }

export type Scripts = {
  /** Ends with an error when the machine can't be upgraded with this package. Changes nothing. */
  readonly check: string
  /** Reads the package from standard input, and restarts the node program. */
  readonly install: string
}

const STARTS: readonly (readonly [PackageKind, string])[] = [
  ['deb', Buffer.from('!<arch>\n').toString('hex')],
  ['npm', '1f8b'],
  ['file', Buffer.from('#!').toString('hex')],
]

/** Knows the kind by the first bytes. Throws E_USAGE for a file that is no package. */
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
  const found = STARTS.find(([, known]) => start.toString('hex').startsWith(known))
  if (found !== undefined) return { kind: found[0], bytes }
  throw usage(`${path} is no package of Tutti`, {
    why: 'it is neither a .deb, nor the .tgz of npm, nor the program in one file',
    try: 'tutti help installing',
  })
}

/** sh's own quotes, so that any text is one word. */
export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`

/** How Tutti came to a machine decides which package replaces it: two of them would hide each other. */
const FIND = `set -eu
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
fail() { echo "$1" >&2; exit 1; }
program=$(command -v tutti) || fail 'there is no program tutti on the PATH of root'
case $(readlink -f "$program") in
  /usr/lib/tutti/*) kind=deb what='a Debian package: give its .deb' ;;
  */node_modules/tutti/*) kind=npm what='a package of npm: give its .tgz' ;;
  */cli/bin.mjs) fail "$program runs a clone: pull the new version there, and restart the node" ;;
  *) kind=file what='one file: give tutti-linux-x64' ;;
esac
`

/** Also a service that crashes again and again: another version may end that. */
const SERVICE_ONLY = `state=$(systemctl is-active tutti) || case $state in
  activating | deactivating | failed) ;;
  *) fail 'the node is no running service of systemd named tutti: --restart COMMAND tells how to restart it' ;;
esac
`

const INSTALL: Readonly<Record<PackageKind, string>> = {
  deb: 'DEBIAN_FRONTEND=noninteractive dpkg --force-confold -i "$folder/tutti.deb" </dev/null',
  npm: 'npm install -g "$folder/tutti.tgz" </dev/null',
  // At once, because a running shell reads its script bit by bit.
  file: 'install -m 755 "$folder/tutti.file" "$program.new" && mv "$program.new" "$program"',
}
const ENDINGS: Readonly<Record<PackageKind, string>> = { deb: 'deb', npm: 'tgz', file: 'file' }

/** `restart`: a command for nodes that are not the service `tutti`; null: they are. */
export const scriptsFor = ({ kind, bytes }: PackageFile, restart: string | null): Scripts => ({
  check: `${FIND}[ $kind = ${kind} ] || fail "$program came as $what"\n${restart === null ? SERVICE_ONLY : ''}`,
  install: `${FIND}
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cat >"$folder/tutti.${ENDINGS[kind]}"
[ "$(wc -c <"$folder/tutti.${ENDINGS[kind]}")" -eq ${bytes} ] || fail 'the package has arrived in part, and was not installed'
${restart === null ? RESTART_SERVICE(INSTALL[kind]) : `${INSTALL[kind]}\n${restart}`}
`,
})

/** A Debian package restarts a running service by itself. One that crashes may come back by itself before the installation has ended. */
const RESTART_SERVICE = (
  install: string,
): string => `pid() { systemctl show --property=MainPID --value tutti; }
before=$(pid)
${install}
{ [ "$before" != 0 ] && [ "$(pid)" != "$before" ]; } || systemctl restart tutti`
