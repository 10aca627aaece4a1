/** The menu of pages: a sidebar on wide screens, and a panel behind a button on narrow ones. */
import { useEffect, useState } from 'preact/hooks'
import { status } from './api/cluster.ts'
import { GROUPS, pages } from './pages/pages.tsx'
import { linkTo, route } from './route.ts'
import { Theme } from './theme.tsx'

/** Returns the first path segment of the menu entry that a route belongs to. */
const sectionOf = (first: string | undefined): string | undefined =>
  first === 'pods' ? 'workloads' : first === 'nodes' ? undefined : first

export const Navigation = () => {
  const [isOpen, setOpen] = useState(false)
  const close = (): void => setOpen(false)
  useEffect(close, [route.value])
  const section = sectionOf(route.value.parts[0])
  return (
    <header class={`sidebar ${isOpen ? 'open' : ''}`}>
      <a class="logo" href="#/">
        <img src="/ui/icon.svg" alt="" width="24" height="24" /> Tutti
      </a>
      <button
        type="button"
        class="opener"
        aria-expanded={isOpen}
        aria-controls="pages"
        onClick={() => setOpen(!isOpen)}
      >
        Menu
      </button>
      <nav id="pages" aria-label="Pages">
        {GROUPS.map(group => (
          <div key={group} class="menu">
            <p>{group}</p>
            {pages.value
              .filter(page => page.group === group)
              .map(({ title, path, key }) => (
                <a
                  key={title}
                  href={linkTo(path)}
                  aria-current={section === path[0] ? 'page' : undefined}
                  aria-keyshortcuts={key}
                  onClick={close}
                >
                  {title}
                </a>
              ))}
          </div>
        ))}
      </nav>
      <div class="settings">
        <span>{status.value && `as ${status.value.node} sees it`}</span>
        <Theme />
      </div>
    </header>
  )
}
