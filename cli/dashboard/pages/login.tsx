/** The login page, for users without a session. */
import { useState } from 'preact/hooks'
import { enter, loginProblem } from '../api/session.ts'

/** Matches the characters of an API token or session token. */
const TOKEN = /^[\w.-]+$/

export const Login = () => {
  const [token, setToken] = useState('')
  const submit = (event: Event): void => {
    event.preventDefault()
    const given = token.trim()
    if (TOKEN.test(given)) enter(given)
    else loginProblem.value = 'This is not a token: it contains invalid characters.'
  }
  return (
    <main class="login card">
      <h1>
        <img src="/ui/icon.svg" alt="" width="32" height="32" /> Tutti
      </h1>
      {loginProblem.value !== null && (
        <p class="problem" role="alert">
          {loginProblem.value}
        </p>
      )}
      <p>
        Get a login link with: <code>tutti ui</code>
      </p>
      <form onSubmit={submit}>
        <label>
          Or enter a token
          <input
            type="password"
            autocomplete="off"
            required
            value={token}
            onInput={event => setToken(event.currentTarget.value)}
          />
        </label>
        <button type="submit" class="main">
          Log in
        </button>
      </form>
    </main>
  )
}
