// Finds the known name closest to a misspelled one, for "did you mean" hints.

/** Returns the closest known name, or undefined if none is close enough to be a likely typo. */
export function closestMatch(text: string, known: Iterable<string>): string | undefined {
  let best: string | undefined
  let bestDistance = Math.max(2, Math.floor(text.length / 3)) + 1
  for (const name of known) {
    if (Math.abs(name.length - text.length) >= bestDistance) continue
    const distance = editDistance(text, name)
    if (distance < bestDistance) {
      best = name
      bestDistance = distance
    }
  }
  return best
}

/**
 * A stricter `closestMatch` for commands and options, where an unknown word is more often another
 * tool's name than a typo. It allows one slip, or two in a long word.
 */
export function likelyTypo(text: string, known: readonly string[]): string | undefined {
  if (text.length < 3) return undefined
  const swaps = Array.from(text.slice(1), (next, i) => {
    return text.slice(0, i) + next + text[i] + text.slice(i + 2)
  })
  const near = known.find((name) => swaps.includes(name))
  if (near !== undefined) return near
  const closest = closestMatch(text, known)
  const isNear = closest !== undefined && editDistance(text, closest) <= (text.length < 8 ? 1 : 2)
  return isNear ? closest : undefined
}

/** Returns the Levenshtein distance: the number of characters to insert, delete or replace. */
function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, i) => i)
  for (let i = 1; i <= from.length; i++) {
    const row = [i]
    for (let j = 1; j <= to.length; j++) {
      const replaced = previous[j - 1]! + (from[i - 1] === to[j - 1] ? 0 : 1)
      row.push(Math.min(replaced, previous[j]! + 1, row[j - 1]! + 1))
    }
    previous = row
  }
  return previous[to.length]!
}
