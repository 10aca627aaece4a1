/** How `tutti volume move` follows a move, also on a node of protocol 4, which has no route for the progress. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type CommandContext, Flags } from '../../../../cli/command.ts'
import { command } from '../../../../cli/commands/volume/move.ts'
import { makeStyle } from '../../../../cli/output/style.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'

test('a move follows the list of volumes if the node allows only POST on its path', async () => {
  const lines: string[] = []
  const note = (text: string): void => void lines.push(text)
  const style = makeStyle({ isAscii: true, hasColour: false })
  const client = {
    moveVolume: async () => ({ index: 1, changed: true, message: 'volume data moves' }),
    volumeMove: () => Promise.reject(new Failure('E_USAGE', '/volumes/data/move does not allow GET')),
    volumes: async () => [{ name: 'data', node: 'birch', movingTo: null }],
  }
  const session = { client, terminal: { note, write: note }, style, errorStyle: style, format: 'table' }
  await command.run(
    { args: ['data', 'birch'], rest: null, flags: new Flags({}) },
    session as unknown as CommandContext,
  )
  assert.match(lines.join(''), 'on birch')
})

test('a move that is cancelled after failures ends with their cause', async () => {
  const note = (): void => undefined
  const style = makeStyle({ isAscii: true, hasColour: false })
  const views = [
    { name: 'data', node: 'ash', to: 'birch', phase: 'switching', error: 'the disk is full' },
    { name: 'data', node: 'ash', to: null, phase: null, error: null },
  ]
  const client = {
    moveVolume: async () => ({ index: 1, changed: true, message: 'volume data moves' }),
    volumeMove: async () => views.shift(),
  }
  const session = { client, terminal: { note, write: note }, style, errorStyle: style, format: 'table' }
  const call = { args: ['data', 'birch'], rest: null, flags: new Flags({}) }
  const thrown = await command.run(call, session as unknown as CommandContext).catch(error => error)
  assert.match(`${thrown.message}: ${thrown.why}`, /cancelled.*stays on ash.*the disk is full/)
})

test.run()
