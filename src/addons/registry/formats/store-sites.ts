// Adds properties to decoded objects almost as fast as generated code would.
//
// V8 optimizes an assignment such as `object[name] = value` for the name that it has seen at that
// place in the source. Once it has seen a second name there, every assignment needs a lookup and
// takes several times as long. Schema text must not become code, so this file has a fixed number of
// identical assignments, called sites, and reserves each for one name.

export type Plain = Record<string, unknown>

const RESERVED_SITES = 64
/** The first names that the process decodes. All later names share the last, slower site. */
const sites = new Map<string, number>()

/** Returns the site to pass to `storeAt` for this property name. */
export function siteOf(name: string): number {
  if (sites.size < RESERVED_SITES && !sites.has(name)) sites.set(name, sites.size)
  return sites.get(name) ?? RESERVED_SITES
}

/** Assigns a property. The site affects only the speed. */
// prettier-ignore
export function storeAt(site: number, object: Plain, name: string, value: unknown): void {
  switch (site) {
    case 0: object[name] = value; return
    case 1: object[name] = value; return
    case 2: object[name] = value; return
    case 3: object[name] = value; return
    case 4: object[name] = value; return
    case 5: object[name] = value; return
    case 6: object[name] = value; return
    case 7: object[name] = value; return
    case 8: object[name] = value; return
    case 9: object[name] = value; return
    case 10: object[name] = value; return
    case 11: object[name] = value; return
    case 12: object[name] = value; return
    case 13: object[name] = value; return
    case 14: object[name] = value; return
    case 15: object[name] = value; return
    case 16: object[name] = value; return
    case 17: object[name] = value; return
    case 18: object[name] = value; return
    case 19: object[name] = value; return
    case 20: object[name] = value; return
    case 21: object[name] = value; return
    case 22: object[name] = value; return
    case 23: object[name] = value; return
    case 24: object[name] = value; return
    case 25: object[name] = value; return
    case 26: object[name] = value; return
    case 27: object[name] = value; return
    case 28: object[name] = value; return
    case 29: object[name] = value; return
    case 30: object[name] = value; return
    case 31: object[name] = value; return
    case 32: object[name] = value; return
    case 33: object[name] = value; return
    case 34: object[name] = value; return
    case 35: object[name] = value; return
    case 36: object[name] = value; return
    case 37: object[name] = value; return
    case 38: object[name] = value; return
    case 39: object[name] = value; return
    case 40: object[name] = value; return
    case 41: object[name] = value; return
    case 42: object[name] = value; return
    case 43: object[name] = value; return
    case 44: object[name] = value; return
    case 45: object[name] = value; return
    case 46: object[name] = value; return
    case 47: object[name] = value; return
    case 48: object[name] = value; return
    case 49: object[name] = value; return
    case 50: object[name] = value; return
    case 51: object[name] = value; return
    case 52: object[name] = value; return
    case 53: object[name] = value; return
    case 54: object[name] = value; return
    case 55: object[name] = value; return
    case 56: object[name] = value; return
    case 57: object[name] = value; return
    case 58: object[name] = value; return
    case 59: object[name] = value; return
    case 60: object[name] = value; return
    case 61: object[name] = value; return
    case 62: object[name] = value; return
    case 63: object[name] = value; return
    default: object[name] = value
  }
}
