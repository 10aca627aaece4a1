/** What each error code means and what helps in general: for `tutti explain E_…`, and where an error brings no advice of its own. */
import { ERRORS, type ErrorCode } from '../../node/diagnostics/errors.ts'

export type Meaning = { readonly means: string; readonly try: string | null }

const NEW_TOKEN = 'on any member: tutti token create'

const MEANINGS: Readonly<Record<ErrorCode, Meaning>> = {
  E_INVALID: {
    means: 'The request or file holds an invalid field or value. Nothing was changed.',
    try: null,
  },
  E_USAGE: { means: 'The command line cannot be understood. Nothing was sent.', try: 'tutti VERB --help' },
  E_AUTH: {
    means: 'The API token is missing or wrong.',
    try: 'tutti login https://HOST:7700, with a token made by: tutti token create --role viewer',
  },
  E_FORBIDDEN: {
    means: 'The token is known, but its role, its permissions or its namespace do not allow this.',
    try: 'a token that may: tutti token create --role operator, perhaps with --allow PERMISSION',
  },
  E_NOT_FOUND: { means: 'There is nothing of that name.', try: 'tutti workloads · tutti ps · tutti nodes' },
  E_CONFLICT: {
    means: 'Something changed in between, or is under way; what was asked no longer fits.',
    try: 'look again, then repeat the command',
  },
  E_STALE_PLAN: {
    means: 'A plan was made on an older state and was refused whole.',
    try: 'repeat the command',
  },
  E_NAME_TAKEN: { means: 'A node of that name is already a member.', try: 'choose another --name' },
  E_VERSION: {
    means:
      'Tutti on this node is too old or too new for the cluster. Only two neighbouring versions work together.',
    try: 'install a version within one of what tutti nodes -o wide shows',
  },
  E_ALREADY_INITIALISED: {
    means: 'The cluster exists already.',
    try: 'join it: tutti start --join HOST:PORT --token …',
  },
  E_NODE_LEFT: {
    means: 'This node left or was removed; its identity never comes back.',
    try: 'start with an empty --data directory and a new token',
  },
  E_LOG_LOST: {
    means: 'A member lost its log and kept its key; it may have voted, so it is not simply admitted again.',
    try: 'tutti repair --join HOST:PORT --token TOKEN with the same --data',
  },
  E_JOIN_TOKEN_UNKNOWN: { means: 'No member knows this join token.', try: NEW_TOKEN },
  E_JOIN_TOKEN_EXPIRED: {
    means: 'The join token was valid for a limited time, which is over.',
    try: NEW_TOKEN,
  },
  E_JOIN_TOKEN_SPENT: { means: 'The join token has no uses left.', try: NEW_TOKEN },
  E_JOIN_TOKEN_REVOKED: { means: 'The join token was revoked.', try: NEW_TOKEN },
  E_JOIN_TOKEN_MALFORMED: {
    means: 'The text is not a join token; part of it may be missing.',
    try: 'copy the whole line that tutti token create prints',
  },
  E_JOIN_WRONG_CLUSTER: {
    means: 'The node that answered does not hold the key that the token pins. The secret was not sent.',
    try: 'check the address and take a token of that cluster',
  },
  E_REQUEST_TIMEOUT: {
    means: 'The node waited too long for the rest of the request.',
    try: 'check the connection to the node, then repeat the command',
  },
  E_TOO_LARGE: { means: 'The input is larger than the limit.', try: null },
  E_BUSY: {
    means: 'The node has too much work waiting.',
    try: 'wait a moment, then repeat the command',
  },
  E_NO_LEADER: {
    means:
      'No leader is known now: an election is under way, or too few voters are reachable. Running containers keep running; reads show their age.',
    try: 'tutti raft · then start the missing nodes',
  },
  E_NO_QUORUM: {
    means:
      'No majority of the voters is reachable, so nothing can be decided; exactly half of them is no majority. Running containers keep running; reads show their age.',
    try: 'start the missing nodes, or heal the network between them; if they are lost permanently: tutti recover',
  },
  E_UNREACHABLE: {
    means: 'No node took the connection, or the node that was asked for did not answer.',
    try: 'tutti doctor',
  },
  E_TIMEOUT: {
    means: 'The time ran out before it was done. A write may still be applied; repeating it is safe.',
    try: 'a longer --timeout',
  },
  E_PORT_IN_USE: {
    means: 'Another program listens on the address.',
    try: 'another port: --listen HOST:PORT, --api HOST:PORT',
  },
  E_DISK_FULL: {
    means:
      'The disk that holds the data directory is full, or the quota on it. The node neither writes nor votes until there is room; its containers keep running.',
    try: 'make room: df -h shows the disk, quota the quota. The node then goes on by itself',
  },
  E_DISK_DAMAGED: {
    means: 'Data on disk does not match its checksum. The node refuses to guess.',
    try: 'tutti repair, which fetches the state from the other nodes',
  },
  E_DISK_FAILED: {
    means: 'The data directory cannot be read or written.',
    try: 'check its owner, mode and mount, then start the node again',
  },
  E_RUNTIME_UNAVAILABLE: {
    means: 'The container engine does not answer.',
    try: 'start the engine, or use --runtime process',
  },
  E_IMAGE_MISSING: {
    means: 'The image is not on the node and cannot be pulled.',
    try: 'check its name and tag; of a private registry: docker login on the node, as the user that runs it',
  },
  E_COMMAND_INVALID: {
    means: 'The command cannot be started.',
    try: 'check its path and that it may be executed',
  },
  E_NAME_IN_USE: { means: 'The container engine already has a container of that name.', try: null },
  E_PLACEMENT: {
    means:
      'No node can take the pod: each was ruled out, by a constraint, its resources, a port, a full disk or the lack of a container engine.',
    try: 'tutti explain WORKLOAD',
  },
  E_DEPLOY_FAILED: {
    means:
      'New pods failed again and again. An update then goes back to the version before by itself, or stops where the workload says so.',
    try: 'tutti explain WORKLOAD · tutti history WORKLOAD',
  },
  E_INTERNAL: { means: 'A bug in Tutti, or an invalid response.', try: 'tutti doctor' },
}

export const meaningOf = (code: ErrorCode): Meaning => MEANINGS[code]

/** All codes, for completion and guesses. */
export const errorCodes = (): readonly ErrorCode[] => Object.keys(ERRORS) as ErrorCode[]
