/**
 * Regenerates the records with a real engine: all of them, or those of the groups (or `libraries`) given as arguments.
 * Each tested version of the docker CLI has its own records.
 */

import { DOCKER_CLIENTS } from '../../harness/prerequisites/clients.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import type { Command } from '../command.ts'
import { type CommandResult, recordsOf } from '../records.ts'
import { STAGES } from './commands.ts'
import { toStep } from './libraries/differences.ts'
import { dockerodeOf, PART_STAGES, PARTS } from './libraries/parts.ts'
import { writeSteps } from './libraries/records.ts'
import { Subject, startEngine } from './subject.ts'

const named = process.argv.slice(2)
const isNamed = (name: string): boolean => named.length === 0 || named.includes(name)
const groups = STAGES.flat().filter(({ name }) => isNamed(name))

/** Blanks the parts that are not compared, because they would reveal details of this machine. */
const compared = ({ differs }: Command, result: CommandResult): CommandResult => {
  const isLeftOut = (part: keyof CommandResult) => differs?.in.includes(part) === true
  return {
    code: isLeftOut('code') ? 0 : result.code,
    stdout: isLeftOut('stdout') ? '' : result.stdout,
    stderr: isLeftOut('stderr') ? '' : result.stderr,
  }
}

const recordCommands = async (version: string, client: string): Promise<void> => {
  const subject = await new Subject(await startEngine(), client).start()
  for (const group of groups) {
    const results: CommandResult[] = []
    await subject.runGroup(group, (_, command, result) => results.push(compared(command, result)))
    recordsOf('docker', version).write(group, results)
  }
  await subject.close()
}

/** Runs the parts in the same order as the test, because each part sees what earlier ones left behind. */
const recordLibraries = async (): Promise<void> => {
  const engine = await startEngine()
  // A cluster is a swarm from the start.
  await dockerodeOf(engine).swarmInit({ ListenAddr: '127.0.0.1:2377', AdvertiseAddr: '127.0.0.1' })
  for (const stage of PART_STAGES)
    await Promise.all(
      stage.map(async part => {
        const notes = await PARTS[part]!(engine)
        const steps = notes.map(noted => toStep(part, noted, engine.nodes))
        writeSteps(part, steps)
      }),
    )
  await engine.close()
}

if (groups.length > 0)
  for (const [version, client] of Object.entries(DOCKER_CLIENTS)) await recordCommands(version, need(client))
if (isNamed('libraries')) await recordLibraries()
