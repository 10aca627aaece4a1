/**
 * The browser's login session. It is stored in `sessionStorage`, which is scoped to this origin, including its port. A
 * cookie would also be sent to workloads on other ports of the same host.
 */
import { signal } from '@preact/signals'

const KEY = 'tutti session'
/** How long to wait for another tab of the same origin to share its session. */
const TABS_MS = 200

/** The session token, or null if the user is not logged in. */
export const session = signal<string | null>(sessionStorage.getItem(KEY))

/** Why the last session or login attempt failed, for the login page. */
export const loginProblem = signal<string | null>(null)

export const enter = (text: string): void => {
  sessionStorage.setItem(KEY, text)
  session.value = text
  loginProblem.value = null
}

/** Clears the session in this tab only. */
export const leave = (why: string | null = null): void => {
  sessionStorage.removeItem(KEY)
  session.value = null
  loginProblem.value = why
}

const tabs = new BroadcastChannel('tutti sessions')

/** Logs out in all tabs. Otherwise another tab would share its session with this tab again. */
export const logOut = (): void => {
  leave()
  tabs.postMessage('log out')
}

/** Obtains a session from a one-time login link, from a link on another node's dashboard, or from another tab. */
export const findSession = async (): Promise<void> => {
  tabs.addEventListener('message', ({ data }) => {
    if (data === 'who has one?' && session.value !== null) tabs.postMessage({ session: session.value })
    if (data === 'log out') leave()
  })
  // A login link may also be pasted into an open page, which changes only the fragment and does not reload.
  addEventListener('hashchange', () => void followLink())
  if (!(await followLink()) && session.value === null) await requestFromTabs()
}

/**
 * Logs in with the code or session in the URL fragment. Returns whether the fragment had one, even if the login fails.
 */
const followLink = async (): Promise<boolean> => {
  const [, kind, given] = /^#(code|session)=([\w.-]+)$/.exec(location.hash) ?? []
  if (given === undefined) return false
  // Remove the credential from the URL, so that a link copied from the address bar does not grant access.
  history.replaceState(null, '', '/')
  if (kind === 'session') enter(given)
  else await redeem(given)
  return true
}

const redeem = async (code: string): Promise<void> => {
  try {
    const response = await fetch('/ui/login', { method: 'POST', body: JSON.stringify({ code }) })
    const { session: given, error } = await response.json()
    if (response.ok) enter(given)
    else leave([error.message, error.why].filter(Boolean).join(': '))
  } catch {
    leave('The node does not respond.')
  }
}

const requestFromTabs = (): Promise<void> =>
  new Promise(done => {
    const finish = (): void => {
      tabs.removeEventListener('message', onMessage)
      done()
    }
    const onMessage = ({ data }: MessageEvent): void => {
      if (typeof data?.session !== 'string') return
      enter(data.session)
      finish()
    }
    tabs.addEventListener('message', onMessage)
    tabs.postMessage('who has one?')
    setTimeout(finish, TABS_MS)
  })
