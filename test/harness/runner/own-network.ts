/**
 * Runs a program in its own network namespace with only loopback, so that test files which use the same addresses,
 * ports, bridges and firewall rules can run concurrently. Processes, files and cgroups remain shared. Needs root on
 * Linux.
 */
import { spawnSync } from 'node:child_process'

/**
 * `ip netns` stores its names in files, so each namespace needs a private `/run/netns`. Temporary files go to a tmpfs
 * at this path, because nodes and engines fsync each write, which took half the time of their tests. Other processes
 * see the folder empty.
 */
const FOLDER = '/var/tmp/tutti-tests'
const SCRIPT = `mkdir -p /run/netns ${FOLDER} && mount -t tmpfs tmpfs /run/netns &&
mount -t tmpfs -o mode=1777 tmpfs ${FOLDER} && ip link set lo up && TMPDIR=${FOLDER} exec "$@"`

/** Every step uses exec, so signals reach the command. */
export const inOwnNetwork = (command: readonly string[]): readonly string[] => [
  'unshare',
  '--net',
  '--mount',
  '--propagation',
  'private',
  '--',
  '/bin/sh',
  '-c',
  SCRIPT,
  'sh',
  ...command,
]

/**
 * Tries to create a namespace, because root in a container may lack the capability, and the programs may be missing.
 */
export const canHaveOwnNetwork = (): boolean => {
  const [program = '', ...args] = inOwnNetwork(['true'])
  return spawnSync(program, args, { stdio: 'ignore' }).status === 0
}

/** Whether this process runs in its own network and mount namespaces. */
export const hasOwnNetwork = (): boolean => process.env.TMPDIR === FOLDER
