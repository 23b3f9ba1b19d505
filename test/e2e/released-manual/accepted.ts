// The last release, and the intended differences between its manual and the present build. After a
// release, name its commit here and empty the list.

/** 0.12.0 */
export const RELEASE = '1f4334e20'

/**
 * The differences, exactly as main.ts prints them, below the heading of their upgrade step in
 * CHANGELOG.md. For example:
 *
 *   'Pass --limit instead of --max': ['names: samsa consume --max VALUE is missing'],
 */
export const ACCEPTED: Readonly<Record<string, readonly string[]>> = {}
