/** Keyboard shortcuts, and the dialog that lists them. */
import { signal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { pages } from './pages/pages.tsx'
import { goTo, linkTo } from './route.ts'

const isShown = signal(false)

/** Shortcuts are disabled while a dialog is open, or while an input field or terminal has the focus. */
const isBusy = (target: EventTarget | null): boolean =>
  document.querySelector('dialog[open]') !== null ||
  (target instanceof Element && target.closest('input, select, textarea, .shell') !== null)

export const startKeys = (): void =>
  addEventListener('keydown', event => {
    const { key, target, ctrlKey, metaKey, altKey } = event
    if (ctrlKey || metaKey || altKey || isBusy(target)) return
    const page = pages.value.find(each => each.key === key)
    if (page !== undefined) goTo(linkTo(page.path))
    if (key === '?') isShown.value = true
    const filter = key === '/' ? document.querySelector<HTMLInputElement>('[data-key="/"]') : null
    // If the page has no filter field, leave the key to the browser.
    if (filter === null) return
    event.preventDefault()
    filter.focus()
  })

export const Keys = () => (isShown.value ? <List /> : null)

const List = () => {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  const close = (): void => {
    isShown.value = false
  }
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby="keys-title">
      <h2 id="keys-title">Keys</h2>
      <dl class="keys">
        {pages.value
          .toSorted((a, b) => a.key.localeCompare(b.key))
          .map(({ title, key }) => (
            <div key={title}>
              <dt>
                <kbd>{key}</kbd>
              </dt>
              <dd>{title}</dd>
            </div>
          ))}
        <div>
          <dt>
            <kbd>/</kbd>
          </dt>
          <dd>Filter</dd>
        </div>
      </dl>
      <footer>
        <button type="button" class="main" onClick={close}>
          Close
        </button>
      </footer>
    </dialog>
  )
}
