/**
 * Translates restic's messages into errors with codes. Version 0.14 exits with 1 for every fatal error, so its text is
 * all there is to match.
 */
import { type ErrorCode, Failure } from '../../diagnostics/errors.ts'

type Cause = {
  readonly code: ErrorCode
  readonly pattern: RegExp
  readonly what: string
  readonly try: string
}

const CHECK_TARGET = 'check the target with: tutti backup-target ls'

/** Stands for restic's error when a timeout has interrupted it. */
export const NO_RESPONSE = 'no response in time'

const FULL: Cause = {
  code: 'E_BACKUP_FULL',
  pattern:
    /no space left|quota exceeded|QuotaExceeded|Insufficient Storage|StorageFull|minimum free (drive|disk)/i,
  what: 'is full',
  try: 'free space there, retain fewer backups, or use another target',
}

const DENIED: Cause = {
  code: 'E_BACKUP_FAILED',
  pattern:
    /Access ?Denied|InvalidAccessKeyId|Access Key Id you provided|signature we calculated|Permission denied \(/i,
  what: 'rejected the credentials',
  try: 'set the target again with valid credentials: tutti backup-target set',
}

/** The first match wins. */
const CAUSES: readonly Cause[] = [
  {
    code: 'E_BACKUP_PASSWORD',
    pattern: /wrong password or no key found/,
    what: 'does not accept the password',
    try: 'it belongs to another cluster, or its keys were changed; use another path, or restore that cluster',
  },
  {
    code: 'E_BACKUP_LOCKED',
    pattern: /repository is already locked/,
    what: 'is locked by another run of restic',
    try: 'try again later; the lock of a machine that died expires after 30 minutes',
  },
  FULL,
  {
    code: 'E_BACKUP_FAILED',
    pattern: /Host key verification failed/,
    what: 'has another SSH host key than the pinned one',
    try: 'if the key was changed on purpose, set the target again with the new --host-key',
  },
  DENIED,
  {
    code: 'E_NOT_FOUND',
    pattern: /repository does not exist|unable to open config file.*(does not exist|no such file)/,
    what: 'does not exist',
    try: CHECK_TARGET,
  },
  {
    code: 'E_BACKUP_FAILED',
    pattern:
      /no response in time|connection refused|no such host|i\/o timeout|no route to host|connection reset|unable to start the sftp/i,
    what: 'cannot be reached',
    try: CHECK_TARGET,
  },
  {
    code: 'E_BACKUP_DAMAGED',
    pattern:
      /ciphertext verification failed|invalid data returned|is damaged|contains errors|not found in (repository|index)|hash does not match|wrong data returned|too short|<(data|index)\/\w+>.*(does not exist|no such file|EOF)|(ReadFull|StreamPack).*(EOF|does not exist|no such file)/i,
    what: 'is damaged',
    try: 'restore another backup, or examine the repository with restic check',
  },
]

const DETAIL_LENGTH_MAX = 600

/** Whether a retry cannot help. restic itself would retry for up to 15 minutes. */
export const isPermanent = (line: string): boolean => FULL.pattern.test(line) || DENIED.pattern.test(line)

/** `subject` names the repository. `lines` is restic's standard error, without secrets. */
export const classify = (subject: string, lines: readonly string[], exitCode: number | null): Failure => {
  const facts = { exitCode }
  for (const { code, pattern, what, try: hint } of CAUSES) {
    const why = lines.findLast(line => pattern.test(line))?.slice(0, DETAIL_LENGTH_MAX)
    if (why !== undefined) return new Failure(code, { message: `${subject} ${what}`, why, try: hint, facts })
  }
  return new Failure('E_BACKUP_FAILED', {
    message: `restic failed on ${subject}`,
    why: lines.slice(-3).join('; ').slice(-DETAIL_LENGTH_MAX) || `it exited with ${exitCode ?? 'a signal'}`,
    try: CHECK_TARGET,
    facts,
  })
}

export const fullFailure = (subject: string, why: string): Failure =>
  new Failure(FULL.code, { message: `${subject} ${FULL.what}`, why, try: FULL.try })
