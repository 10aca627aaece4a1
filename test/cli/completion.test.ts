/** Tab completion in real shells offers cluster objects and files, and never executes typed text. */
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

/** Types the line, presses Tab, waits for the expected text and clears the line. */
const completed = async (shell: Tmux, line: string, expected: RegExp): Promise<void> => {
  shell.type(line)
  shell.press('Tab')
  await shell.see(expected)
  shell.press('C-u')
  await shell.see(EMPTY_LINE)
}

test('zsh completes commands, live names, flag values and files, and executes nothing', async ({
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
    // Zsh itself runs an unquoted $(…) in the word at the cursor, for any program. Tutti must run none of the others.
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
      // Once this completion appears, the previous one has been processed.
      await completed(shell, 'tutti sca', /^% tutti scale$/m)
      assert.is(existsSync(join(directory, `ran-${position}`)), false, text)
    }
  } finally {
    shell.stop()
  }
})

test('fish completes names and files, and executes nothing', async ({ directory, environment }) => {
  const complete = async (line: string): Promise<string> => {
    const script = `cd ${directory}; tutti completion fish | source; complete -C "$argv[1]"`
    const done = await run('fish', ['--no-config', '-c', script, line], {
      timeoutMs: 20_000,
      env: environment,
    })
    return done.stdout + done.stderr
  }
  assert.match(await complete('tutti sca'), /^scale\t/)
  assert.match(await complete('tutti scale w'), /^web=\t/)
  assert.match(await complete('tutti apply -f wo'), /^workload one\.yaml/)
  await complete("tutti logs --x='(touch ran)'")
  await complete('tutti logs (touch ran) ')
  assert.is(existsSync(join(directory, 'ran')), false)
})

test.run()
