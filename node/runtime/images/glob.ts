/** Wildcard matching for users' patterns. A regular expression with `.*` for each star would take exponential time. Pure. */

/**
 * Whether the tokens match the whole string. `*` matches any run of characters, and every other token matches one
 * character. Only the last star is ever backtracked to (R. Cox, "Glob Matching Can Be Simple And Fast Too").
 */
export const matchesGlob = (
  tokens: ArrayLike<string>,
  text: string,
  matches = (token: string, character: string): boolean => token === character,
): boolean => {
  let [next, at] = [0, 0]
  let retry: { readonly next: number; at: number } | null = null
  while (next < tokens.length || at < text.length) {
    const token = tokens[next]
    if (token === '*') retry = { next: ++next, at }
    else if (token !== undefined && at < text.length && matches(token, text[at]!))
      [next, at] = [next + 1, at + 1]
    else if (retry !== null && retry.at < text.length) [next, at] = [retry.next, ++retry.at]
    else return false
  }
  return true
}
