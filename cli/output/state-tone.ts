/** Classifies states as good, busy, idle or bad, for the colours and glyphs of the CLI and the dashboard. */

export type StateTone = 'good' | 'busy' | 'idle' | 'bad'

const TONES: Readonly<Record<string, StateTone>> = {
  alive: 'good',
  ready: 'good',
  running: 'good',
  healthy: 'good',
  ok: 'good',
  valid: 'good',
  succeeded: 'good',
  completed: 'good',
  leader: 'good',
  'most advanced': 'good',
  suspect: 'busy',
  assigned: 'busy',
  preparing: 'busy',
  starting: 'busy',
  'not ready': 'busy',
  stopping: 'busy',
  warning: 'busy',
  'on probation': 'busy',
  draining: 'busy',
  restarting: 'bad',
  'pull failed': 'bad',
  'start failed': 'bad',
  degraded: 'busy',
  converging: 'busy',
  joint: 'busy',
  updating: 'busy',
  paused: 'busy',
  'rolling back': 'busy',
  candidate: 'busy',
  'disk full': 'bad',
  'disk failed': 'bad',
  'image disk full': 'bad',
  dead: 'bad',
  failed: 'bad',
  lost: 'bad',
  unhealthy: 'bad',
  failure: 'bad',
  revoked: 'bad',
  'rolled back': 'bad',
}

export const GLYPHS = { good: '●', busy: '◐', idle: '○', bad: '✗' } as const
/** States that are not in the table are idle (pending, stopped, left, none, …). */
export const toneOf = (word: string): StateTone => TONES[word] ?? 'idle'
