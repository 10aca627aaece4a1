/** `tutti backup`: writes the whole cluster state to one file, readable only by its owner. */
import { dirname, resolve } from 'node:path'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { BackupHead, BackupLine } from '../../../node/dialects/native/schema/api.ts'
import { argument, type Command, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { bytes } from '../../output/time.ts'

/** Collects the streamed backup. Throws E_UNREACHABLE if the stream is truncated. */
const collect = async (
  lines: AsyncIterable<BackupLine>,
): Promise<{ readonly head: BackupHead; readonly state: Buffer }> => {
  let head: BackupHead | null = null
  const chunks: Buffer[] = []
  for await (const line of lines) {
    if (line.type === 'head') head = line
    else chunks.push(Buffer.from(line.base64, 'base64'))
  }
  const state = Buffer.concat(chunks)
  if (head !== null && state.byteLength === head.bytes) return { head, state }
  throw new Failure('E_UNREACHABLE', {
    message: 'the node closed the connection before the backup was complete; no file was written',
    try: 'retry the command',
  })
}

export const command: Command = {
  arguments: [
    argument('file', 'output file; default: CLUSTER-INDEX.tutti', 'optional', { completes: 'file' }),
  ],
  options: [option('--stale', 'back up the local state of the node; works without a quorum')],
  examples: ['tutti backup', 'tutti backup /var/backups/tutti.backup', 'tutti backup --stale before.tutti'],
  timeoutMs: 120_000,
  async run(call, session) {
    const { head, state } = await collect(session.client.backup({ stale: call.flags.is('stale') }))
    const path = resolve(call.args[0] ?? `${head.clusterName}-${head.index}.tutti`)
    const [{ encodeBackup }, { replaceDurably }] = await Promise.all([
      import('../../../node/recovery/backup-file.ts'),
      import('../../../node/files/atomic-write.ts'),
    ])
    const { type: _head, ...header } = head
    const file = encodeBackup({ header, state })
    await replaceDurably(path, file).catch((thrown: unknown) => {
      throw new Failure('E_DISK_FAILED', {
        message: `${path} cannot be written`,
        why: thrown instanceof Error ? thrown.message : String(thrown),
        try: `check that ${dirname(path)} exists and is writable`,
      })
    })
    const { done } = session.errorStyle
    const size = bytes(file.byteLength)
    session.terminal.note(
      `${done} ${escapeLine(head.clusterName)} as of entry ${head.index} → ${escapeLine(path)}  (${size})\n` +
        '   it contains the cluster key, which can admit nodes. Keep it secret\n' +
        `   verify it: ${session.ownName} restore --verify ${escapeLine(path)}\n`,
    )
    if (session.format === 'name') await session.terminal.write(`${path}\n`)
  },
}
