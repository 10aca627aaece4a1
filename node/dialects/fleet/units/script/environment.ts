/**
 * Generates the shell code for values that only the node knows: the variables of `EnvironmentFile` (systemd.exec(5)),
 * and some specifiers. systemd never expands or executes anything in such a file, so the shell must not source it.
 * Instead, awk parses the file and prints quoted assignments. Pure.
 */
import type { Command } from '../syntax/commands.ts'
import type { Section } from '../syntax/section.ts'
import { SCRIPT_SPECIFIERS } from '../syntax/words.ts'
import { hasSplitVariable, quoteGlob, shellFunction } from './shell.ts'

const AWK_QUOTE = String.raw`BEGIN { Q = "\047" }
function quote(text) { gsub(Q, Q "\"" Q "\"" Q, text); return Q text Q }`

/**
 * A shell function that loads one environment file. The parser's `state` is empty between assignments, `name` in a
 * name, `gap` before a value or after a closing quote, `value` in an unquoted value, or the open quote character.
 */
const READ_FILE = String.raw`tutti__read() {
  [ -e "$1" ] && [ ! -r "$1" ] && echo "EnvironmentFile: this user cannot read $1" >&2
  [ -r "$1" ] && tutti__text=$(LC_ALL=C command -p awk '${AWK_QUOTE}
function assign() {
  sub(/[ \t]+$/, "", name)
  if (name ~ /^[A-Za-z_][A-Za-z0-9_]*$/ && name !~ /^tutti__/) print "export " name "=" quote(value)
  state = ""
}
{
  text = $0 "\n"
  for (at = 1; at <= length(text); at++) {
    c = substr(text, at, 1); isEnd = c == "\n" || c == "\r"; isBlank = c == " " || c == "\t"
    if (state == "") {
      if (c == "#" || c == ";") break
      if (!isEnd && !isBlank) { state = "name"; name = c; value = blanks = "" }
    } else if (state == "name") {
      if (isEnd) state = ""; else if (c == "=") state = "gap"; else name = name c
    } else if (state == "\"" && c == "\\") {
      c = substr(text, ++at, 1)
      if (c != "\n") value = value (index("\"\\\140$", c) ? "" : "\\") c
    } else if (state == Q || state == "\"") {
      if (c == state) state = "gap"; else value = value c
    } else if (isEnd) assign()
    else if (isBlank) { if (state == "value") blanks = blanks c }
    else if (state == "gap" && (c == Q || c == "\"")) state = c
    else {
      if (c == "\\") { c = substr(text, ++at, 1); if (c == "\n" || c == "\r") c = "" }
      value = value blanks c; blanks = ""; state = "value"
    }
  }
}
END { if (state != "" && state != "name") assign() }' <"$1") && eval "$tutti__text"
}`

/**
 * A shell function that splits a value into words and prints each one quoted. It honors quotes and backslashes in the
 * value.
 */
const SPLIT_VALUE = String.raw`tutti__split() {
  printf '%s\n' "$1" | LC_ALL=C command -p awk '${AWK_QUOTE}
{ text = text (NR > 1 ? "\n" : "") $0 }
END {
  for (at = 1; at <= length(text); at++) {
    c = substr(text, at, 1)
    if (open == "" && index(" \t\r\n", c)) { if (isWord) printf "%s ", quote(word); word = ""; isWord = 0; continue }
    isWord = 1
    if (c == "\\") word = word substr(text, ++at, 1)
    else if (c == open) open = ""
    else if (open == "" && (c == Q || c == "\"")) open = c
    else word = word c
  }
  if (isWord) printf "%s", quote(word)
}'
}`

const NEEDS_AWK = `command -pv awk >/dev/null || { echo 'the variables of this unit need awk on the node' >&2; exit 127; }`

const SPECIFIER_VALUES: Readonly<Record<keyof typeof SCRIPT_SPECIFIERS, string>> = {
  l: `\${TUTTI_NODE%%.*}`,
  b: '$(command -p tr -d - </proc/sys/kernel/random/boot_id)',
  v: '$(command -p uname -r)',
}

/**
 * The name of the shell function that loads all environment files. As in systemd, each command reloads them, because an
 * earlier command may have written them.
 */
export const LOAD_ENVIRONMENT = 'tutti__environment'

/** Returns the shell functions and variables that the commands need. */
export const formatEnvironment = (service: Section, commands: readonly Command[]): readonly string[] => {
  const reads = service.list('EnvironmentFile').map(file => {
    const otherwise = file.startsWith('-')
      ? ':'
      : '{ echo "EnvironmentFile: cannot read $tutti__file" >&2; exit 1; }'
    return `for tutti__file in ${quoteGlob(file.replace(/^-/, ''))}; do tutti__read "$tutti__file" || ${otherwise}; done`
  })
  const splits = commands.some(hasSplitVariable)
  const used = new Set(
    commands.flatMap(({ words }) => words.flat()).map(part => typeof part === 'object' && part.variable),
  )
  return [
    ...(splits || reads.length > 0 ? [NEEDS_AWK] : []),
    ...(splits ? [SPLIT_VALUE] : []),
    ...(reads.length > 0 ? [READ_FILE, shellFunction(LOAD_ENVIRONMENT, reads)] : []),
    ...Object.entries(SCRIPT_SPECIFIERS)
      .filter(([, variable]) => used.has(variable))
      .map(
        ([letter, variable]) => `${variable}=${SPECIFIER_VALUES[letter as keyof typeof SCRIPT_SPECIFIERS]}`,
      ),
  ]
}
