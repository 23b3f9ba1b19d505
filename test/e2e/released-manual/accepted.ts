// The last release, and the intended differences between its manual and the present build. After a
// release, name its commit here and empty the list.

/** 0.10.0 */
export const RELEASE = 'ad3478b5'

/**
 * The differences, exactly as main.ts prints them, below the heading of their upgrade step in
 * CHANGELOG.md. For example:
 *
 *   'Pass --limit instead of --max': ['names: samsa consume --max VALUE is missing'],
 */
export const ACCEPTED: Readonly<Record<string, readonly string[]>> = {
  'Save files as UTF-8': [
    'names: samsa produce --encoding VALUE has the default "UTF-8, or by its byte order mark" instead of "UTF-8 or UTF-16"',
  ],
}
