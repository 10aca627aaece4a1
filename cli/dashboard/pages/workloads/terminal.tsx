/** An interactive terminal in a container, over a WebSocket. The terminal emulator is loaded on first use. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { TERMINAL_PROTOCOL, type TerminalEnd } from '../../../../node/dialects/native/schema/sessions.ts'
import { openSocket } from '../../api/request.ts'

const COLOURS = { background: '#10141b', foreground: '#e6eaf1', cursor: '#8fb0ff' }

export const Terminal = ({ target }: { readonly target: string }) => {
  const frame = useRef<HTMLDivElement>(null)
  const [end, setEnd] = useState<string | null>(null)
  const [run, setRun] = useState(0)
  useEffect(() => {
    let isDisposed = false
    let close = (): void => {
      isDisposed = true
    }
    setEnd(null)
    open(frame.current as HTMLElement, target, setEnd).then(
      closeIt => {
        close = closeIt
        if (isDisposed) closeIt()
      },
      () => setEnd('The terminal could not be loaded: the node does not respond.'),
    )
    return () => close()
  }, [target, run])
  return (
    <section class="shell" aria-label={`Terminal in ${target}`}>
      <div ref={frame} />
      {end !== null && (
        <p class="news" role="status">
          {end}{' '}
          <button type="button" onClick={() => setRun(run + 1)}>
            Open another
          </button>
        </p>
      )}
    </section>
  )
}

/** Opens the terminal in `frame`. Returns a function that closes it. */
const open = async (
  frame: HTMLElement,
  target: string,
  onEnd: (reason: string) => void,
): Promise<() => void> => {
  const { FitAddon, Screen } = await import('./screen.ts')
  const screen = new Screen({ theme: COLOURS, fontSize: 13, cursorBlink: true, screenReaderMode: true })
  const fit = new FitAddon()
  screen.loadAddon(fit)
  screen.open(frame)
  fit.fit()
  const socket = openSocket(`terminal/${encodeURIComponent(target)}`, {}, TERMINAL_PROTOCOL)
  socket.binaryType = 'arraybuffer'
  const input = new TextEncoder()
  const resize = (): void => {
    const { cols: columns, rows } = screen
    if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ columns, rows }))
  }
  let reason: string | null = null
  socket.addEventListener('open', resize)
  socket.addEventListener('message', ({ data }) => {
    if (typeof data !== 'string') return screen.write(new Uint8Array(data))
    const { code, error } = JSON.parse(data) as TerminalEnd
    reason = error ?? `The shell exited with code ${code}.`
  })
  socket.addEventListener('close', () =>
    onEnd(reason ?? 'No terminal could be opened: the pod does not run, or you may not run commands in it.'),
  )
  screen.onData(text => {
    if (socket.readyState === WebSocket.OPEN) socket.send(input.encode(text))
  })
  screen.onResize(resize)
  const observer = new ResizeObserver(() => fit.fit())
  observer.observe(frame)
  screen.focus()
  return () => {
    observer.disconnect()
    // Wait until the socket is open, because closing it while it connects logs an error in the browser console.
    if (socket.readyState === WebSocket.CONNECTING) socket.addEventListener('open', () => socket.close())
    else socket.close()
    screen.dispose()
  }
}
