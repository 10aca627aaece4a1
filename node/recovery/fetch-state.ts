/**
 * Requests readmission of this node from one member, for `tutti repair`. The response has the Raft leader, term and
 * configuration, and a snapshot of the whole state.
 */
import { digestOf } from '../../scheduler/index.ts'
import { decodeState } from '../consensus/store.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { BackupHead, BackupLine, ErrorBody, Readmission } from '../dialects/native/schema/api.ts'
import { ownRequest, replyText } from '../peers/forwarding.ts'
import type { PeerApi } from '../peers/peer-api.ts'

export type Fetched = {
  readonly standing: Readmission
  readonly header: BackupHead
  readonly state: Uint8Array
}

export type Fetching = {
  readonly api: Pick<PeerApi, 'forward'>
  readonly peer: string
  readonly self: string
  readonly requestId: string
}

const TIMEOUT_MS = 60_000

/** Throws the member's error, which is E_NO_LEADER if the member is not the leader. */
export const fetchState = async ({ api, peer, self, requestId }: Fetching): Promise<Fetched> => {
  const reply = await api.forward(
    { id: peer, name: peer },
    ownRequest(
      {
        method: 'POST',
        path: '/tutti/v1/readmission',
        caller: { role: 'admin', name: 'repair', via: null, from: null, namespace: null, grants: [] },
        requestId,
        signal: AbortSignal.timeout(TIMEOUT_MS),
      },
      { node: self },
    ),
  )
  const text = await replyText(reply)
  if (reply.status >= 400) throw parseFailure(text)
  return assemble(
    text
      .split('\n')
      .filter(line => line !== '')
      .map((line): BackupLine | Readmission => JSON.parse(line)),
  )
}

const parseFailure = (text: string): Failure => {
  const { error } = JSON.parse(text) as ErrorBody
  const { code, message, why, try: hint } = error
  return new Failure(code, {
    message,
    ...(why === undefined ? {} : { why }),
    ...(hint === undefined ? {} : { try: hint }),
  })
}

const assemble = (lines: readonly (BackupLine | Readmission)[]): Fetched => {
  const standing = lines.find(line => line.type === 'readmission')
  const header = lines.find(line => line.type === 'head')
  const state = Buffer.concat(
    lines.flatMap(line => (line.type === 'piece' ? [Buffer.from(line.base64, 'base64')] : [])),
  )
  if (
    standing === undefined ||
    header === undefined ||
    state.byteLength !== header.bytes ||
    digestOf(decodeState(state)) !== header.digest
  )
    throw new Failure('E_UNREACHABLE', 'the response was incomplete')
  return { standing, header, state }
}
