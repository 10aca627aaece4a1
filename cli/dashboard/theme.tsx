/** The colour theme switch. The theme follows the system setting unless the user chooses light or dark. */
import { signal } from '@preact/signals'

const KEY = 'tutti theme'
const THEMES = ['auto', 'light', 'dark'] as const
type ThemeName = (typeof THEMES)[number]

const theme = signal<ThemeName>(THEMES.find(name => name === localStorage.getItem(KEY)) ?? 'auto')

const apply = (): void => {
  document.documentElement.dataset.theme = theme.value
}

const next = (): void => {
  theme.value = THEMES[(THEMES.indexOf(theme.value) + 1) % THEMES.length] ?? 'auto'
  localStorage.setItem(KEY, theme.value)
  apply()
}

apply()

export const Theme = () => (
  <button type="button" class="quiet" onClick={next} title="Colour theme">
    <span aria-hidden="true">◐</span> Theme: {theme.value}
  </button>
)
