/** Runs a program at idle priority, so that it gets almost only the CPU time that nothing else uses. Needs Linux. */

/**
 * With autogroups (sched(7)), the kernel shares CPU time between sessions before it considers the policy of a process.
 * Each test process leads a session, so its session gets the lowest weight too. Kernels without autogroups lack the file.
 */
const SCRIPT = `[ ! -e /proc/self/autogroup ] || echo 19 > /proc/self/autogroup; exec chrt --idle 0 "$@"`

export const inBackground = (command: readonly string[]): readonly string[] => [
  '/bin/sh',
  '-c',
  SCRIPT,
  'sh',
  ...command,
]
