// Compares the differences that were found with those that are accepted.

type Accepted = Readonly<Record<string, readonly string[]>>

/** Returns the heading that accepts a difference, if any. */
export function headingOf(difference: string, accepted: Accepted): string | undefined {
  return Object.keys(accepted).find((heading) => accepted[heading].includes(difference))
}

/** Returns the accepted differences of a part that it has not found. */
export function staleEntries(part: string, found: readonly string[], accepted: Accepted): string[] {
  return Object.values(accepted)
    .flat()
    .filter((difference) => difference.startsWith(`${part}: `) && !found.includes(difference))
}

/**
 * Returns the headings that the changelog lacks above the released version. A heading is a Markdown
 * heading, or the bold start of a list item.
 */
export function missingHeadings(changelog: string, version: string, accepted: Accepted): string[] {
  const [newer] = changelog.split(`\n## ${version}\n`)
  const found = newer.replaceAll(/\n +/g, ' ').matchAll(/^#{3,} (.+)$|^- \*\*(.+?)\*\*/gm)
  const headings = Array.from(found, ([, title, bold]) => title ?? bold)
  return Object.keys(accepted).filter((heading) => !headings.includes(heading))
}
