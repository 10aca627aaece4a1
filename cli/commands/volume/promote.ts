/** `tutti volume promote`: starts a volume's pods on a standby copy, after it has shown what that may lose. */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { VolumePromotionView } from '../../../node/dialects/native/schema/volumes.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { escapeLine } from '../../output/escape.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report } from '../../output/report.ts'
import { nodeName } from '../../target.ts'

const POLL_MS = 500

const describeLoss = ({ volumes, from, to, asOf, lossMs, obstacle, risk }: VolumePromotionView): string =>
  escapeLine(
    [
      `the copy of ${volumes.join(', ')} on ${to} is from ${asOf}`,
      `up to ${Math.ceil(lossMs / 1_000)} s of later writes are only on ${from}, which sets its files aside`,
      ...(obstacle === null ? [] : [`the pods may not start, because ${to} ${obstacle}`]),
      ...(risk === null ? [] : [risk]),
    ].join('; '),
  )

/** Resolves with false if the leader has promoted the same copy meanwhile. */
const untilFenced = async (
  name: string,
  seen: VolumePromotionView,
  session: CommandContext,
): Promise<boolean> => {
  const { client, signal, terminal, errorStyle } = session
  if (seen.fencingMs > 0) {
    const text = `until the pods on ${seen.from} are fenced, in about ${Math.ceil(seen.fencingMs / 1_000)} s`
    terminal.note(`${errorStyle.state('waiting')} ${escapeLine(text)}\n`)
  }
  try {
    while ((await client.volumePromotion(name, seen.to)).fencingMs > 0)
      await pause(POLL_MS, undefined, { signal })
    return true
  } catch (thrown) {
    if (signal.aborted || (await findVolume(seen, session))?.node !== seen.to) throw thrown
    return false
  }
}

const findVolume = async ({ volumes }: VolumePromotionView, { client }: CommandContext) =>
  (await client.volumes()).find(({ name }) => name === volumes[0])

const untilActivated = async (seen: VolumePromotionView, session: CommandContext): Promise<void> => {
  for (;;) {
    const volume = await findVolume(seen, session)
    if (volume?.node === seen.to && volume.pending === null) return
    if (volume?.node !== seen.to || volume.pending?.error != null)
      throw new Failure('E_CONFLICT', {
        message: `${seen.to} has not activated the copy`,
        why: volume?.pending?.error ?? 'the promotion was reversed or replaced',
        try: 'tutti events',
      })
    await pause(POLL_MS, undefined, { signal: session.signal })
  }
}

export const command: Command = {
  arguments: [argument('volume', 'volume name', 'one')],
  options: [
    option('--to <node>', 'standby to promote; by default the one with the newest copy'),
    option('--force', 'promote although its node is alive, or its old pod has no lease'),
    YES_OPTION,
    DETACH_OPTION,
  ],
  examples: ['tutti volume promote data', 'tutti volume promote data --to birch --yes'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const { client, terminal, errorStyle } = session
    const [name = ''] = call.args
    const to = call.flags.text('to')
    const force = call.flags.is('force')
    const seen = await client.volumePromotion(name, to === null ? null : nodeName(to))
    if (seen.risk !== null && !force)
      throw new Failure('E_CONFLICT', {
        message: `volume ${name} was not promoted`,
        why: seen.risk,
        try: `to promote it anyway: tutti volume promote --force ${name}`,
      })
    await confirm({ name, text: describeLoss(seen) }, call, session)
    if (await untilFenced(name, seen, session)) {
      // A node that is alive keeps sending copies, each of which loses less than the confirmed one.
      const copy = force ? {} : { copyId: seen.copyId }
      await report(
        [{ name, result: await client.promoteVolume(name, { to: seen.to, force, ...copy }) }],
        session,
      )
    }
    if (call.flags.is('detach')) return
    await untilActivated(seen, session)
    terminal.note(`${errorStyle.done} ${escapeLine(`${seen.volumes.join(', ')} active on ${seen.to}`)}\n`)
  },
}
