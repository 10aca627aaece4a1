/**
 * The meaning and the default hint of each error code. Used by `tutti explain E_…`, and for errors without their own
 * hint.
 */
import { ERRORS, type ErrorCode } from '../../node/diagnostics/errors.ts'

export type Meaning = { readonly means: string; readonly try: string | null }

const NEW_TOKEN = 'on any member: tutti token create'

const MEANINGS: Readonly<Record<ErrorCode, Meaning>> = {
  E_INVALID: { means: 'The request or file has an invalid field or value. Nothing was changed.', try: null },
  E_USAGE: { means: 'The command line is invalid. Nothing was sent.', try: 'tutti COMMAND --help' },
  E_AUTH: {
    means: 'The API token is missing or invalid.',
    try: 'tutti login https://HOST:7700, with a token from: tutti token create --role viewer',
  },
  E_FORBIDDEN: {
    means: 'The token is valid, but its role, permissions or namespace do not allow this request.',
    try: 'another token: tutti token create --role operator, with --allow PERMISSION if needed',
  },
  E_NOT_FOUND: { means: 'No object has that name.', try: 'tutti workloads · tutti ps · tutti nodes' },
  E_CONFLICT: {
    means: 'The request conflicts with a concurrent change or an operation in progress.',
    try: 'check the current state, then retry',
  },
  E_STALE_PLAN: { means: 'A plan was based on outdated state, and was rejected.', try: 'retry the command' },
  E_NAME_TAKEN: { means: 'A node of that name is already a member.', try: 'choose another --name' },
  E_VERSION: {
    means: 'This node is too old or too new for the cluster. Only adjacent versions are compatible.',
    try: 'install a version within one of what tutti nodes -o wide shows',
  },
  E_ALREADY_INITIALISED: {
    means: 'The cluster already exists.',
    try: 'join it: tutti start --join HOST:PORT --token …',
  },
  E_NODE_LEFT: {
    means: 'This node left or was removed, and its identity cannot be reused.',
    try: 'start with an empty --data directory and a new token',
  },
  E_LOG_LOST: {
    means: 'A member lost its log but kept its key. It may have voted, so it cannot simply rejoin.',
    try: 'tutti repair --join HOST:PORT --token TOKEN with the same --data',
  },
  E_JOIN_TOKEN_UNKNOWN: { means: 'The cluster does not know this join token.', try: NEW_TOKEN },
  E_JOIN_TOKEN_EXPIRED: { means: 'The join token has expired.', try: NEW_TOKEN },
  E_JOIN_TOKEN_SPENT: { means: 'The join token has no uses left.', try: NEW_TOKEN },
  E_JOIN_TOKEN_REVOKED: { means: 'The join token was revoked.', try: NEW_TOKEN },
  E_JOIN_TOKEN_MALFORMED: {
    means: 'The join token is malformed or incomplete.',
    try: 'copy the whole line that tutti token create prints',
  },
  E_JOIN_WRONG_CLUSTER: {
    means: 'The node does not have the cluster key that the token pins. The secret was not sent.',
    try: 'check the address, and use a token of that cluster',
  },
  E_REQUEST_TIMEOUT: {
    means: 'The node timed out while reading the request.',
    try: 'check the connection to the node, then retry',
  },
  E_TOO_LARGE: { means: 'The input exceeds the size limit.', try: null },
  E_BUSY: { means: 'The node is overloaded.', try: 'wait a moment, then retry' },
  E_NO_LEADER: {
    means:
      'There is no leader: an election is in progress, or too few voters are reachable. Running containers keep running; reads may be stale.',
    try: 'tutti raft · then start the missing nodes',
  },
  E_NO_QUORUM: {
    means:
      'Quorum is lost: writes require more than half of the voters to be reachable. Running containers keep running; reads may be stale.',
    try: 'start the missing nodes, or repair the network between them; if they are lost permanently: tutti recover',
  },
  E_UNREACHABLE: {
    means: 'No node accepted the connection, or the requested node did not respond.',
    try: 'tutti doctor',
  },
  E_TIMEOUT: {
    means: 'The request timed out. A write may still be applied; retrying is safe.',
    try: 'a longer --timeout',
  },
  E_PORT_IN_USE: {
    means: 'Another program listens on the address.',
    try: 'another port: --listen HOST:PORT, --api HOST:PORT',
  },
  E_DISK_FULL: {
    means:
      'The disk or quota of the data directory is full. The node neither writes nor votes until space is freed; its containers keep running.',
    try: 'free disk space (see df -h and quota). The node then resumes automatically',
  },
  E_DISK_DAMAGED: {
    means: 'Data on disk is corrupt: it does not match its checksum.',
    try: 'tutti repair, which fetches the state from the other nodes',
  },
  E_DISK_FAILED: {
    means: 'The data directory cannot be read or written.',
    try: 'check its owner, mode and mount, then start the node again',
  },
  E_BACKUP_FULL: {
    means: 'The backup target has no space left. Earlier backups are intact.',
    try: 'free space there, retain fewer backups, or use another target',
  },
  E_BACKUP_PASSWORD: {
    means: "The backup repository does not accept the cluster's password or the recovery key.",
    try: 'a path that no other cluster uses, or the newest recovery key',
  },
  E_BACKUP_LOCKED: {
    means: 'Another run of restic has locked the backup repository.',
    try: 'again later; the lock of a machine that died expires after 30 minutes',
  },
  E_BACKUP_DAMAGED: {
    means: 'Files of the backup repository are corrupt or missing.',
    try: 'another backup, or restic check',
  },
  E_BACKUP_HOOK: {
    means: "The before or after command of a volume's backup has failed in its pod.",
    try: "tutti volume backup VOLUME, which shows the command's output",
  },
  E_BACKUP_FAILED: {
    means:
      'The program restic is missing or has failed, or the backup target is unreachable or denies access.',
    try: 'tutti backup-target ls',
  },
  E_RUNTIME_UNAVAILABLE: {
    means: 'The container engine does not respond.',
    try: 'start the engine, or use --runtime process',
  },
  E_IMAGE_MISSING: {
    means: 'The image is not on the node and cannot be pulled.',
    try: 'check its name and tag; for a private registry: docker login on the node, as the user that runs it',
  },
  E_COMMAND_INVALID: {
    means: 'The command cannot be started.',
    try: 'check its path, and that it is executable',
  },
  E_NAME_IN_USE: { means: 'The container engine already has a container of that name.', try: null },
  E_PLACEMENT: {
    means:
      'The pod is unschedulable: each node is excluded by a constraint, insufficient capacity, a port conflict, a full disk or a missing container engine.',
    try: 'tutti explain WORKLOAD',
  },
  E_DEPLOY_FAILED: {
    means:
      'New pods failed repeatedly. An update then rolls back automatically, or stops if the workload is configured to.',
    try: 'tutti explain WORKLOAD · tutti history WORKLOAD',
  },
  E_INTERNAL: { means: 'A bug in Tutti, or an invalid response.', try: 'tutti doctor' },
}

export const meaningOf = (code: ErrorCode): Meaning => MEANINGS[code]

/** All error codes, for completion and suggestions. */
export const errorCodes = (): readonly ErrorCode[] => Object.keys(ERRORS) as ErrorCode[]
