/**
 * Makes the records anew with a real engine: all, or those of the groups that are named, and of the `libraries`. Each tested version of the
 * docker client has records of its own.
 */

import { DOCKER_CLIENTS } from '../../harness/prerequisites/clients.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import type { Command } from '../command.ts'
import { type Answer, recordsOf } from '../records.ts'
import { STAGES } from './commands.ts'
import { stepOf } from './libraries/differences.ts'
import { dockerodeOf, PARTS, TOGETHER } from './libraries/parts.ts'
import { writeSteps } from './libraries/records.ts'
import { Subject, startEngine } from './subject.ts'

const named = process.argv.slice(2)
const isNamed = (name: string): boolean => named.length === 0 || named.includes(name)
const groups = STAGES.flat().filter(({ name }) => isNamed(name))

/** What is not compared tells of this machine. */
const compared = ({ differs }: Command, answer: Answer): Answer => {
  const isLeftOut = (part: keyof Answer) => differs?.in.includes(part) === true
  return {
    code: isLeftOut('code') ? 0 : answer.code,
    stdout: isLeftOut('stdout') ? '' : answer.stdout,
    stderr: isLeftOut('stderr') ? '' : answer.stderr,
  }
}

const recordCommands = async (version: string, client: string): Promise<void> => {
  const subject = await new Subject(await startEngine(), client).start()
  for (const group of groups) {
    const answers: Answer[] = []
    await subject.runGroup(group, (_, command, answer) => answers.push(compared(command, answer)))
    recordsOf('docker', version).write(group, answers)
  }
  await subject.close()
}

/** As in the test, because each part finds what others have left. */
const recordLibraries = async (): Promise<void> => {
  const engine = await startEngine()
  // A cluster is a swarm from its beginning.
  await dockerodeOf(engine).swarmInit({ ListenAddr: '127.0.0.1:2377', AdvertiseAddr: '127.0.0.1' })
  for (const together of TOGETHER)
    await Promise.all(
      together.map(async part => {
        const notes = await PARTS[part]!(engine)
        const steps = notes.map(noted => stepOf(part, noted, engine.nodes))
        writeSteps(part, steps)
      }),
    )
  await engine.close()
}

if (groups.length > 0)
  for (const [version, client] of Object.entries(DOCKER_CLIENTS)) await recordCommands(version, need(client))
if (isNamed('libraries')) await recordLibraries()
