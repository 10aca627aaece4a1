/**
 * Keeps the daemon's priority from its pods. The systemd unit lowers the daemon's nice value, which also raises its IO
 * priority, and its OOM score. A child inherits both when it is forked, and may fork again before the daemon could
 * change them. So the daemon gives them up itself for the moment of the fork.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'

/** An inheritable setting whose default is 0, and whose negative values are privileges. */
type Setting = { read(): number; write(value: number): void }

const OOM_FILE = '/proc/self/oom_score_adj'

const SETTINGS: readonly Setting[] = [
  // On Linux the nice value belongs to a thread, so the daemon's other threads keep theirs.
  { read: () => getPriority(), write: value => setPriority(value) },
  { read: () => Number(readFileSync(OOM_FILE, 'utf8')), write: value => writeFileSync(OOM_FILE, `${value}`) },
]

/** Runs `spawn`, which must fork synchronously, at the default priority. A lower priority is inherited as usual. */
export const atDefaultPriority = <Child>(spawn: () => Child, settings = SETTINGS): Child => {
  const raised = settings
    .map(setting => ({ setting, value: setting.read() }))
    .filter(({ value }) => value < 0)
  try {
    for (const { setting } of raised) writeIfAllowed(setting, 0)
    return spawn()
  } finally {
    for (const { setting, value } of raised) writeIfAllowed(setting, value)
  }
}

const writeIfAllowed = (setting: Setting, value: number): void => {
  try {
    setting.write(value)
  } catch {
    // A daemon that is not root needs `LimitNICE` to regain its nice value. Without it, it continues at the default.
    // One that has file capabilities does not own its /proc files, so its host commands inherit the OOM score.
  }
}
