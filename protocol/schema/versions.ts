// Version ranges in the notation of Kafka's schemas: "3-13", "0", "9+", "none".

export interface VersionRange {
  readonly min: number
  readonly max: number
}

/** Parses a closed range such as "3-13" or "0". */
export function parseVersions(text: string): VersionRange {
  const match = /^(\d+)(?:-(\d+))?$/.exec(text)
  if (match === null)
    throw new TypeError(
      `Invalid version range '${text}': expected a range such as 3-13, or a single version ` +
        'such as 0',
    )
  const min = Number(match[1])
  return { min, max: match[2] === undefined ? min : Number(match[2]) }
}

/** Returns the first flexible version: 9 for "9+", and Infinity for "none". */
export function parseFlexible(text: string): number {
  if (text === 'none') return Infinity
  const match = /^(\d+)\+$/.exec(text)
  if (match === null)
    throw new TypeError(`Invalid flexible versions '${text}': expected a form such as 9+ or none`)
  return Number(match[1])
}

export function includesVersion(range: VersionRange, version: number): boolean {
  return version >= range.min && version <= range.max
}
