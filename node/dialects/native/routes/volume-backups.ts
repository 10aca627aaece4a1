/** Routes for backups and restores of volumes. */
import type { DialectDeps } from '../../../api/dialect.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import type { Job } from '../../../api/operations/volumes/backups.ts'
import type { JobEvent } from '../../../api/operations/volumes/job-stream.ts'
import { json, jsonLines, type Reply } from '../../../api/requests/reply.ts'
import { type ApiRequest, readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { type Backup, shortIdOf } from '../../../backups/volumes/volume-backups.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'
import { ownRequest } from '../../../peers/forwarding.ts'
import type { VolumeBackupView, VolumeJobLine } from '../schema/volume-backups.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

async function* linesOf<Item, View>(
  events: AsyncIterable<JobEvent<Item>>,
  render: (item: Item) => View,
): AsyncGenerator<VolumeJobLine<View>> {
  for await (const event of events)
    if (event.type === 'progress') {
      const { volume, phase, doneBytes = null, totalBytes = null } = event.progress
      yield { type: 'progress', volume, phase, doneBytes, totalBytes }
    } else if (event.type === 'done') yield { type: 'done', items: event.items.map(render) }
    else {
      const { code, message, why, hint, facts } = event.failure
      yield { type: 'error', error: { code, message, ...omitUndefined({ why, try: hint }), facts } }
    }
}

export const volumeBackupRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, peers, node: self } = deps
  const backups = deps.operations.volumeBackups

  const viewOf = (backup: Backup): VolumeBackupView => {
    const { volume, atMs, bytes, isScheduled, group, location } = backup
    const { target, node } = location
    return {
      volume,
      id: shortIdOf(backup),
      at: new Date(atMs).toISOString(),
      bytes,
      target,
      node: node === undefined ? null : (gateway.state().nodes.get(node)?.name ?? node),
      scheduled: isScheduled,
      group,
    }
  }

  /** Streams the job, or forwards the request to the node that must run it. */
  const respond = async <Item, View>(
    request: ApiRequest,
    job: Job<Item>,
    render: (item: Item) => View,
  ): Promise<Reply<AsyncIterable<VolumeJobLine<View>>>> => {
    if ('events' in job) return jsonLines(linesOf(job.events, render))
    if (request.isForwarded)
      throw conflict({
        message: `this request must run on ${job.runsOn.name}, not on ${self.name}`,
        try: 'repeat it, without --node',
      })
    const { method, path, caller, requestId, signal } = request
    const forwarded = ownRequest({ method, path, caller, requestId, signal }, await request.body())
    return (await peers.forward(job.runsOn, forwarded)) as Reply<AsyncIterable<VolumeJobLine<View>>>
  }

  return [
    route('GET', '/volumes/:name/backups', backups.list.access, async (request, { name = '' }) => {
      const listing = await backups.list.run(callOf(request), { name, target: request.query.target ?? null })
      const warnings = listing.failures.map(({ message }) => message)
      return json({ ...listOf(viewInputOf(deps), listing.backups.map(viewOf)), warnings })
    }),
    route('POST', '/volumes/:name/backups', backups.create.access, async (request, { name = '' }) => {
      const fields = await readFields(request, ['target', 'only', 'verify'])
      const job = await backups.create.run(callOf(request), {
        name,
        target: fields.textOrNull('target'),
        isOnly: fields.flag('only'),
        isVerified: fields.flag('verify'),
      })
      return respond(request, job, backup => ({
        ...viewOf(backup),
        addedBytes: backup.addedBytes,
        pausedMs: Math.round(backup.pausedMs),
        warnings: backup.warnings,
      }))
    }),
    route('DELETE', '/volumes/:name/backups', backups.remove.access, async (request, { name = '' }) =>
      written(await backups.remove.run(callOf(request), { name, id: request.query.id ?? '' })),
    ),
    route('POST', '/volumes/:name/restore', backups.restore.access, async (request, { name = '' }) => {
      const fields = await readFields(request, ['backup', 'target', 'as', 'on', 'force', 'group', 'only'])
      const [isGroup, isOnly] = [fields.flag('group'), fields.flag('only')]
      if (isGroup && isOnly) throw invalid('group and only exclude each other')
      const job = await backups.restore.run(callOf(request), {
        name,
        id: fields.textOrNull('backup'),
        target: fields.textOrNull('target'),
        as: fields.textOrNull('as'),
        on: fields.textOrNull('on'),
        isForced: fields.flag('force'),
        scope: isGroup ? 'group' : isOnly ? 'only' : null,
      })
      return respond(request, job, ({ name: volume, from, isReplaced }) => ({
        volume,
        node: self.name,
        backup: viewOf(from),
        replaced: isReplaced,
      }))
    }),
  ]
}
