/** `tutti ui`: opens the dashboard with a one-time login link. */
import { spawn } from 'node:child_process'
import { formatHostPort } from '../../../node/transport/host-port.ts'
import { isLoopback } from '../../../scheduler/rules/network/ranges.ts'
import { findApiAddress } from '../../client/api-address.ts'
import { type Command, option } from '../../command.ts'
import { span } from '../../output/time.ts'

/** Does nothing without a graphical desktop, where xdg-open would start a text browser. */
const openBrowser = (url: string): void => {
  const { DISPLAY, WAYLAND_DISPLAY } = process.env
  if (!DISPLAY && !WAYLAND_DISPLAY) return
  const browser = spawn('xdg-open', [url], { stdio: 'ignore', detached: true })
  // Ignores a missing xdg-open, because the link is printed anyway.
  browser.once('error', () => undefined)
  browser.unref()
}

export const command: Command = {
  options: [option('--no-open', 'only print the link')],
  examples: ['tutti ui', 'tutti ui --no-open'],
  async run({ flags }, session) {
    const { client, terminal, format } = session
    const address = await findApiAddress(session, 'a browser')
    const { path, validMs } = await client.createLoginLink()
    // Uses plain HTTP on loopback, because browsers do not trust the cluster's CA.
    const url = `${isLoopback(address.host) ? 'http' : address.type}://${formatHostPort(address)}${path}`
    await terminal.write(format === 'json' ? `${JSON.stringify({ url, validMs })}\n` : `${url}\n`)
    terminal.note(`the link works once, within ${span(validMs)}\n`)
    if (flags.is('open')) openBrowser(url)
  },
}
