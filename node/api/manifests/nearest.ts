/** Finds the known name that is closest to a mistyped one, for "did you mean". */

const NAME_CHARACTERS_MAX = 128

/**
 * Returns null if every name's edit distance exceeds a third of the input's length. A distance of one is always
 * accepted.
 */
export const nearest = (input: string, names: Iterable<string>): string | null => {
  if (input.length > NAME_CHARACTERS_MAX) return null
  let best: { readonly name: string; readonly distance: number } | null = null
  for (const name of names) {
    if (name.length > NAME_CHARACTERS_MAX) continue
    const distance = isPrefix(input, name) ? 1 : editDistance(input, name)
    if (distance > Math.max(1, Math.floor(input.length / 3))) continue
    if (best === null || distance < best.distance) best = { name, distance }
  }
  return best?.name ?? null
}

const isPrefix = (input: string, name: string): boolean => input.length >= 3 && name.startsWith(input)

/**
 * The optimal string alignment distance: counts insertions, deletions, substitutions and swaps of adjacent characters.
 */
const editDistance = (a: string, b: string): number => {
  let twoAbove: number[] = []
  let above = Array.from({ length: b.length + 1 }, (_, column) => column)
  for (let row = 1; row <= a.length; row++) {
    const current = [row]
    for (let column = 1; column <= b.length; column++) {
      const isSame = a[row - 1] === b[column - 1]
      const isSwapped = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1]
      current.push(
        Math.min(
          above[column - 1]! + (isSame ? 0 : 1),
          above[column]! + 1,
          current[column - 1]! + 1,
          isSwapped ? twoAbove[column - 2]! + 1 : Number.POSITIVE_INFINITY,
        ),
      )
    }
    twoAbove = above
    above = current
  }
  return above[b.length]!
}
