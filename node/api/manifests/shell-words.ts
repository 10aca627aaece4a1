/** Splits a command line into arguments as a POSIX shell would, without any expansion. */

export type Words =
  | { readonly ok: true; readonly words: readonly string[] }
  | { readonly ok: false; readonly message: string }

/**
 * Whitespace separates arguments. Single quotes are literal. Inside double quotes, a backslash escapes only a double
 * quote, backslash, dollar sign or backtick; elsewhere it escapes any character. A backslash before a newline joins the
 * two lines.
 */
export const splitWords = (text: string): Words => {
  const words: string[] = []
  let word: string | null = null
  let quote: "'" | '"' | null = null
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at)
    if (quote === "'") {
      if (character === "'") quote = null
      else word = (word ?? '') + character
    } else if (character === '\\' && text.charAt(at + 1) === '\n') {
      at++
    } else if (character === '\\' && (quote === null || '"\\$`'.includes(text.charAt(at + 1)))) {
      if (at + 1 === text.length) return { ok: false, message: 'ends with a lone backslash' }
      word = (word ?? '') + text.charAt(++at)
    } else if (quote === '"') {
      if (character === '"') quote = null
      else word = (word ?? '') + character
    } else if (character === "'" || character === '"') {
      quote = character
      word ??= ''
    } else if (/\s/.test(character)) {
      if (word !== null) words.push(word)
      word = null
    } else {
      word = (word ?? '') + character
    }
  }
  if (quote !== null) return { ok: false, message: `has an unclosed ${quote}` }
  if (word !== null) words.push(word)
  return { ok: true, words }
}

const QUOTED = /\\[\s\S]|'[^']*'|"(?:\\[\s\S]|[^"\\])*"/g
/**
 * Matches shell operators such as `&&`, `|`, `>`, `2>&1` and `>/dev/null`. Globs and braces are deliberately not
 * matched, because ordinary arguments often contain them.
 */
const OPERATOR = /^(?:&&|\|\|?|&|<|[\d&]?>>?(?:&\d|\/\S+)?)$/
/** Matches references to the environment variables that Tutti sets, and command substitution. */
const EXPANSION = /\$(?:\{?(?:PORT|HOST|TUTTI_)\w*\}?|\()/

/** The options of `find` that are terminated by a `;` argument. */
const TAKES_SEMICOLON = /^-(?:exec|ok)(?:dir)?$/
/**
 * Matches commands that may expand `${PORT}` themselves, as Java frameworks such as Spring do. A command that begins
 * with a flag is passed to the image's entrypoint, which may be such a program.
 */
const SELF_EXPANDING = /^-|(?:^|\/)java$/

/** Returns the first unquoted token that only a shell would interpret, or null if there is none. */
export const findShellSyntax = (text: string): string | null => {
  const words = text.replace(QUOTED, 'x').trim().split(/\s+/)
  const isSelfExpanding = SELF_EXPANDING.test(words[0] ?? '')
  const isFind = words.some(word => TAKES_SEMICOLON.test(word))
  for (const [at, word] of words.entries()) {
    const isEnd = word.endsWith(';') && at < words.length - 1 && !(isFind && word === ';')
    if (OPERATOR.test(word) || isEnd) return word
    const expansion = EXPANSION.exec(word)?.[0]
    if (expansion !== undefined && !(isSelfExpanding && expansion.startsWith('${'))) return expansion
  }
  return null
}

const COMMAND_SHOWN_MAX = 200

/**
 * Splits a command line into arguments. Rejects shell syntax, because no shell runs the command and the process would
 * receive that syntax as a literal argument.
 */
export const splitCommand = (text: string): Words => {
  const word = findShellSyntax(text)
  if (word === null) return splitWords(text)
  const list = `["sh", "-c", ${text.length > COMMAND_SHOWN_MAX ? '"…"' : JSON.stringify(text.trim())}]`
  return { ok: false, message: `has ${word}, which needs a shell: write ${list}, or put ${word} in quotes` }
}
