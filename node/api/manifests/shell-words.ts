/** Command lines in one text, split as a POSIX shell would, without expanding anything. */

export type Words =
  | { readonly ok: true; readonly words: readonly string[] }
  | { readonly ok: false; readonly message: string }

/**
 * Blanks separate; '…' is literal; "…" knows \" \\ \$ \`; a backslash elsewhere takes the next character as it is. A
 * backslash before a line end joins the two lines.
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
/** `&&`, `|`, `>`, `2>&1`, `>/dev/null`; the rest of what a shell knows is also a usual part of arguments. */
const OPERATOR = /^(?:&&|\|\|?|&|<|[\d&]?>>?(?:&\d|\/\S+)?)$/
/** Variables that a pod has from Tutti, and the output of a command. */
const EXPANSION = /\$(?:\{?(?:PORT|HOST|TUTTI_)\w*\}?|\()/

/** `find` takes a `;` after these. */
const TAKES_SEMICOLON = /^-(?:exec|ok)(?:dir)?$/
/**
 * Java's frameworks, such as Spring, fill in `${PORT}` by themselves, in any argument. A command that begins with a flag
 * belongs to the image's own program, which may be one of those.
 */
const FILLS_IN = /^-|(?:^|\/)java$/

/** The first word, outside of quotes, that means something to a shell and nothing to a program. */
export const findShellSyntax = (text: string): string | null => {
  const words = text.replace(QUOTED, 'x').trim().split(/\s+/)
  const fillsIn = FILLS_IN.test(words[0] ?? '')
  const isFind = words.some(word => TAKES_SEMICOLON.test(word))
  for (const [at, word] of words.entries()) {
    const isEnd = word.endsWith(';') && at < words.length - 1 && !(isFind && word === ';')
    if (OPERATOR.test(word) || isEnd) return word
    const expansion = EXPANSION.exec(word)?.[0]
    if (expansion !== undefined && !(fillsIn && expansion.startsWith('${'))) return expansion
  }
  return null
}
