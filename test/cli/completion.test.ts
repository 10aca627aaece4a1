/** Tab in real shells: names of the cluster, names of files, and never a command that was typed. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FakeApi } from '../harness/api/fake-api.ts'
import { SHELLS } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { run } from '../harness/run-command.ts'
import { Tmux } from '../harness/tmux.ts'

const EMPTY_LINE = /(^|\n)%$/

const test = suite<{ api: FakeApi; directory: string; environment: Record<string, string> }>('completion')

test.before(async context => {
  need(SHELLS)
  context.api = await FakeApi.start()
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-completion-'))
  const bin = join(context.directory, 'bin')
  mkdirSync(bin)
  symlinkSync(LAUNCHER, join(bin, 'tutti'))
  writeFileSync(join(context.directory, 'workload one.yaml'), '')
  context.environment = {
    PATH: `${bin}:${process.env.PATH}`,
    HOME: context.directory,
    TERM: 'xterm',
    LANG: 'C.UTF-8',
    TUTTI_CONNECT: `unix:${context.api.socket}`,
    TUTTI_COMPLETION_MS: '5000',
  }
})
test.after(async context => {
  await context.api.stop()
  rmSync(context.directory, { recursive: true })
})

/** What the line is after Tab; the line is cleared then. */
const completed = async (shell: Tmux, line: string, wanted: RegExp): Promise<void> => {
  shell.type(line)
  shell.press('Tab')
  await shell.see(wanted)
  shell.press('C-u')
  await shell.see(EMPTY_LINE)
}

test('zsh completes verbs, live names, values of flags and files, and runs nothing', async ({
  directory,
  environment,
}) => {
  const shell = Tmux.start(['zsh', '-f'], environment)
  try {
    shell.enter(`cd ${directory}; PS1='%% '; autoload -U compinit; compinit -D; clear`)
    await shell.see(EMPTY_LINE)
    shell.enter('source <(tutti completion zsh); clear')
    await shell.see(EMPTY_LINE)
    await completed(shell, 'tutti sca', /^% tutti scale$/m)
    await completed(shell, 'tutti scale w', /^% tutti scale web=$/m)
    await completed(shell, 'tutti ps --output=y', /^% tutti ps --output=yaml$/m)
    await completed(shell, 'tutti apply -f wo', /^% tutti apply -f workload\\ one\.yaml$/m)
    await completed(shell, 'tutti apply --file=wo', /^% tutti apply --file=workload\\ one\.yaml$/m)
    // Zsh itself runs an unquoted $(…) in the word at the cursor, for any program. All others are ours to leave alone.
    for (const [position, text] of [
      "ps --x='$(touch ran-0)'",
      'logs $(touch ran-1) w',
      "logs '`touch ran-2`'",
      "logs '-P;touch ran-3;='",
      'ps "-x=$(touch ran-4)" -',
    ].entries()) {
      shell.type(`tutti ${text}`)
      shell.press('Tab')
      shell.press('C-u')
      // The answer to this one proves that the one before has been looked at.
      await completed(shell, 'tutti sca', /^% tutti scale$/m)
      assert.is(existsSync(join(directory, `ran-${position}`)), false, text)
    }
  } finally {
    shell.stop()
  }
})

test('fish completes names and files, and runs nothing', async ({ directory, environment }) => {
  const ask = async (line: string): Promise<string> => {
    const script = `cd ${directory}; tutti completion fish | source; complete -C "$argv[1]"`
    const done = await run('fish', ['--no-config', '-c', script, line], {
      timeoutMs: 20_000,
      env: environment,
    })
    return done.stdout + done.stderr
  }
  assert.match(await ask('tutti sca'), /^scale\t/)
  assert.match(await ask('tutti scale w'), /^web=\t/)
  assert.match(await ask('tutti apply -f wo'), /^workload one\.yaml/)
  await ask("tutti logs --x='(touch ran)'")
  await ask('tutti logs (touch ran) ')
  assert.is(existsSync(join(directory, 'ran')), false)
})

test.run()
