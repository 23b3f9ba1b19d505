// Entries of log.dirs. Commas separate them and Kafka has no escape for one, so a directory whose
// path contains a comma is written as `file:` followed by the path, with %2C for each comma and
// %25 for each percent sign.
//
// `samsa cluster` writes this form itself. Apache Kafka does not understand it.

const PREFIX = 'file:'

/** Returns the list entry for a directory: the path itself, unless it contains a comma. */
export function directoryEntry(path: string): string {
  return path.includes(',') ? PREFIX + path.replace(/[%,]/g, encodeURIComponent) : path
}

/** Returns the directory that a list entry names. */
export function directoryOfEntry(entry: string): string {
  if (!entry.startsWith(PREFIX) || !entry.includes('%2C')) return entry
  return entry.slice(PREFIX.length).replace(/%2[5C]/g, decodeURIComponent)
}
