// Static data: the countries and states of ISO 3166, stored in the compacted topic `places`.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { iso31661, iso31662 } from 'iso-3166'
import { HOMEBREW } from '../../lib/installed.ts'
import { HttpError } from '../../lib/json-api.ts'
import type { Routes } from './api.ts'
import { type Table, valuesWithPrefix } from './tables.ts'

export interface Place {
  code: string
  name: string
}

/** Returns the folder that the user has chosen, or else that of an installed iso-codes, if any. */
export function findIsoCodes(
  chosen = process.env['ISO_CODES'],
  exists: (file: string) => boolean = existsSync,
): string | undefined {
  if (chosen) return chosen
  return ['/usr', ...HOMEBREW]
    .map((prefix) => `${prefix}/share/iso-codes/json`)
    .find((folder) => exists(`${folder}/iso_3166-2.json`))
}

/** Returns the places by key, from the JSON files of iso-codes in `folder` or from the package. */
export function loadPlaces(folder: string | undefined): Map<string, Place> {
  const countries = folder
    ? readIsoCodes<{ alpha_2: string; name: string }>(folder, '3166-1').map(
        ({ alpha_2: code, name }) => ({ code, name }),
      )
    : iso31661.map(({ alpha2: code, name }) => ({ code, name }))
  const states = folder ? readIsoCodes<Place>(folder, '3166-2') : iso31662
  const keyed = (kind: string, places: Place[]) =>
    places.map(({ code, name }): [string, Place] => [`${kind}/${code}`, { code, name }])
  return new Map([...keyed('country', countries), ...keyed('state', states)])
}

/** Returns the rows that make the table equal to the list. */
export function changesTo(table: Table<Place>, list: Map<string, Place>): [string, Place | null][] {
  const changed = [...list].filter(([key, { name }]) => table.get(key)?.name !== name)
  const removed = [...table.all()].filter(([key]) => !list.has(key))
  return [...changed, ...removed.map(([key]): [string, null] => [key, null])]
}

export function placeRoutes(places: Table<Place>): Routes<string> {
  function find(kind: 'country' | 'state', code: string): Place {
    const place = places.get(`${kind}/${code}`)
    if (place === null) throw new HttpError(404, `unknown ${kind} ${code}`)
    return place
  }

  return {
    'GET /countries': () => valuesWithPrefix(places, 'country/'),
    'GET /countries/:id/states': ({ id }) =>
      valuesWithPrefix(places, `state/${find('country', id).code}-`),
    // Some countries have no states, so a country is a place too.
    'GET /places/:id'({ id }) {
      const country = find('country', id.split('-')[0]!)
      if (id === country.code) return country
      return { code: id, name: `${find('state', id).name}, ${country.name}` }
    },
  }
}

function readIsoCodes<Entry>(folder: string, part: string): Entry[] {
  const file = path.join(folder, `iso_${part}.json`)
  try {
    return [...(JSON.parse(readFileSync(file, 'utf8')) as Record<string, Entry[]>)[part]!]
  } catch (error) {
    throw new Error(
      `Cannot read the places in ${file}: ${(error as Error).message}\n` +
        'Set ISO_CODES to a folder such as /usr/share/iso-codes/json, or unset it.',
      { cause: error },
    )
  }
}
