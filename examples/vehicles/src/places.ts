// Static data: the countries and states of ISO 3166, stored in the compacted topic `places`.
import { iso31661, iso31662 } from 'iso-3166'
import { HttpError } from '../../lib/json-api.ts'
import type { Routes } from './api.ts'
import { type Table, valuesWithPrefix } from './tables.ts'

export interface Place {
  code: string
  name: string
}

/** Returns the places by key. */
export function loadPlaces(): Map<string, Place> {
  const countries = iso31661.map(({ alpha2: code, name }) => ({ code, name }))
  const keyed = (kind: string, places: Place[]) =>
    places.map(({ code, name }): [string, Place] => [`${kind}/${code}`, { code, name }])
  return new Map([...keyed('country', countries), ...keyed('state', iso31662)])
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
