/** Starts the empty machines of the tutorial for manual use, until Ctrl-C or SIGTERM. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildProgram } from '../program/build.ts'
import { hasOwnNetwork, inOwnNetwork } from '../runner/own-network.ts'
import { ROOT } from '../runner/run-group.ts'
import { type Lab, openLab } from './lab.ts'

/** Writes the script that enters the machines. It holds their process IDs, which change with each boot. */
const writeScript = (file: string, { machines }: Lab): void => {
  const cases = machines.map(machine =>
    machine.isOn
      ? `${machine.name}) [ -e ${machine.path('/')} ] && exec ${machine.enter().join(' ')} TERM="$TERM" bash \${2:+-c "$2"} ;;`
      : '',
  )
  const script = ['#!/bin/sh', 'case $1 in', `power-on) exec kill -USR2 ${process.pid} ;;`, ...cases, 'esac']
  writeFileSync(file, `${script.join('\n')}\necho "no machine $1 is on" >&2; exit 1\n`)
  chmodSync(file, 0o700)
}

if (!hasOwnNetwork()) process.execve?.('/usr/bin/env', ['env', ...inOwnNetwork(process.argv)])

const cleanUps: (() => unknown)[] = []
try {
  const lab = await openLab(buildProgram(ROOT), cleanUp => cleanUps.unshift(cleanUp))
  // Not in TMPDIR, which only this mount namespace sees.
  const folder = mkdtempSync('/tmp/tutti-lab-')
  cleanUps.unshift(() => rmSync(folder, { recursive: true }))
  const on = join(folder, 'on')
  writeScript(on, lab)
  process.on('SIGUSR2', async () => {
    await Promise.all(lab.machines.filter(({ isOn }) => !isOn).map(machine => machine.powerOn()))
    writeScript(on, lab)
  })
  console.log(`${on} laptop          a shell on laptop, ash, birch or cedar
${on} ash 'COMMAND'   one command, in the home directory
${on} power-on        boots the machines that are off
Ctrl-C, or kill ${process.pid}, removes the lab.`)
  await new Promise(resolve => process.once('SIGINT', resolve).once('SIGTERM', resolve))
} finally {
  for (const cleanUp of cleanUps) await cleanUp()
}
