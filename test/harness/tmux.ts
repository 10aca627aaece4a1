/** A real terminal for tests: a program inside tmux, driven by keystrokes and observed through its screen. */
import { spawnSync } from 'node:child_process'
import { TMUX } from './prerequisites/catalog.ts'
import { need } from './prerequisites/prerequisite.ts'
import { must, until } from './run-command.ts'

const SEEN_WITHIN_MS = 15_000

export class Tmux {
  readonly #server: string

  private constructor(server: string) {
    this.#server = server
  }

  /** Runs a program in a terminal of 100 columns and 40 lines, with this environment and nothing else. */
  static start(argv: readonly string[], environment: Readonly<Record<string, string>>): Tmux {
    need(TMUX)
    const tmux = new Tmux(`tutti-test-${process.pid}-${process.hrtime.bigint()}`)
    const pairs = Object.entries(environment).map(([name, value]) => `${name}=${value}`)
    tmux.#tmux('new-session', '-d', '-x', '100', '-y', '40', 'env', '-i', ...pairs, ...argv)
    // Keeps the screen readable after the program exits.
    tmux.#tmux('set-option', '-g', 'remain-on-exit', 'on')
    return tmux
  }

  stop(): void {
    spawnSync('tmux', ['-L', this.#server, 'kill-server'], { stdio: 'ignore' })
  }

  /** Types literal text. */
  type(text: string): void {
    this.#tmux('send-keys', '-l', text)
  }

  /** Named keys: `Enter`, `Tab`, `Up`, `C-c`, `C-d`. */
  press(...keys: readonly string[]): void {
    this.#tmux('send-keys', ...keys)
  }

  enter(line: string): void {
    this.type(line)
    this.press('Enter')
  }

  resize(columns: number, lines: number): void {
    this.#tmux('resize-window', '-x', String(columns), '-y', String(lines))
  }

  screen(): string {
    return this.#tmux('capture-pane', '-p', '-S', '-200').trimEnd()
  }

  get title(): string {
    return this.#tmux('display-message', '-p', '#{pane_title}').trim()
  }

  hasEnded(): boolean {
    return this.#tmux('display-message', '-p', '#{pane_dead}').trim() === '1'
  }

  /** Waits until the screen matches, and returns it. */
  async see(pattern: RegExp): Promise<string> {
    return until(
      `${pattern} on the screen`,
      SEEN_WITHIN_MS,
      () => {
        const screen = this.screen()
        return pattern.test(screen) ? screen : null
      },
      () => `\n${this.screen()}`,
    )
  }

  /** Waits until the shell on the screen has a TTY of this size. Clients send the size separately from the keystrokes. */
  async seeSize(columns: number, lines: number): Promise<void> {
    const size = `${lines} ${columns}`
    this.enter(`until [ "$(stty size)" = '${size}' ]; do sleep 0.1; done; stty size`)
    await this.see(new RegExp(`^${size}$`, 'm'))
  }

  async end(): Promise<void> {
    await until(
      'the program to exit',
      SEEN_WITHIN_MS,
      () => (this.hasEnded() ? true : null),
      () => this.screen(),
    )
  }

  #tmux(...args: readonly string[]): string {
    return must('tmux', ['-L', this.#server, '-f', '/dev/null', ...args])
  }
}
