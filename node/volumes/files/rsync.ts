/**
 * Builds rsync's command lines. A pod can swap a directory for a symlink while rsync reads it, and rsync obeys paths
 * from its peer. So as root, rsync runs in a chroot that has only the system's programs, read-only, and the directories
 * of the transfer. Without root, pods run as the daemon's user, and rsync can reach nothing that they cannot.
 */
import { text } from 'node:stream/consumers'
import { invalid } from '../../diagnostics/errors.ts'
import { startProgram } from './programs.ts'

/** rsync's exit codes for success, and for files that were deleted while it ran. */
export const COMPLETE_CODES = [0, 24]
export const PRESERVE = ['--archive', '--hard-links', '--acls', '--xattrs', '--numeric-ids']
const CHECK_TIMEOUT_MS = 60_000

/**
 * Runs in new mount and PID namespaces. The root is a tmpfs over /sys, which exists everywhere and holds no volumes.
 * Linux before 5.10 ignores `nosymfollow`, and before 5.8 it cannot mount a /proc that has only processes.
 */
const CHROOT = `set -e
mount -n -t tmpfs -o mode=755 tmpfs /sys
cd /sys
mkdir dev proc from to
: > dev/null
for name in usr bin sbin lib lib64 nix; do
  if [ -L "/$name" ]; then cp -P "/$name" .
  elif [ -d "/$name" ]; then mkdir "$name"; mount -n -o bind,ro "/$name" "$name"
  fi
done
mount -n -t proc -o subset=pid proc proc 2> dev/null || true
[ -z "$1" ] || mount -n -o bind,ro,nodev,nosuid,noexec,nosymfollow "$1" from
[ -z "$2" ] || mount -n -o bind,nodev,nosuid,noexec,nosymfollow "$2" to
shift 2
exec chroot . "$@"`

const UNSHARE = ['unshare', '--mount', '--propagation', 'slave', '--pid', '--fork', '--kill-child']

/** `from` is read and `to` is written. They follow the arguments, in this order. */
export const buildRsync = (
  args: readonly string[],
  { from, to }: { readonly from?: string; readonly to?: string },
): readonly string[] => {
  if (process.getuid?.() !== 0)
    return ['rsync', ...args, ...[from, to].flatMap(path => (path === undefined ? [] : [`${path}/`]))]
  const paths = [...(from === undefined ? [] : ['/from/']), ...(to === undefined ? [] : ['/to/'])]
  return [...UNSHARE, 'sh', '-c', CHROOT, 'sh', from ?? '', to ?? '', 'rsync', ...args, ...paths]
}

/** Throws unless rsync runs here. Version 3.2 added zstd and xxHash. */
export const checkRsync = async (): Promise<void> => {
  const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS)
  const { stdout, exit } = startProgram(buildRsync(['--version'], {}), { isUrgent: true, signal })
  const output = await text(stdout).catch(() => '')
  const { stderr } = await exit
  const [, major = 0, minor = 0] = (/version v?(\d+)\.(\d+)/.exec(output) ?? []).map(Number)
  if (major > 3 || (major === 3 && minor >= 2)) return
  throw invalid({
    message: 'this node cannot copy volumes, which requires rsync 3.2 or later',
    why: major === 0 ? stderr.trim() : `it has rsync ${major}.${minor}`,
    try: 'install the packages rsync and util-linux on the node',
  })
}
