// The map with the cars that the user may see, a form for their limits, and their latest alerts.
import { BLOCK, createCity, followPointer, rectangle, toPoint } from './city.js'
import { button, card, clock, field, follow, form, input, make, row, select } from './elements.js'
import { api, editorOf } from './session.js'

export async function mapView({ isAtLeast }) {
  const devices = new Map((await api('GET', '/devices')).map((device) => [device.id, device]))
  const city = createCity()
  const [count, list] = [make('small'), make('ol', { className: 'alerts' })]
  const map = { cars: [], alerts: [] }
  const limits = devices.size > 0 && createLimits(devices, city, map, isAtLeast('owner'))

  await follow(city.svg, async () => {
    Object.assign(map, await api('GET', '/map'))
    city.showCars(map, limits && limits.elements.car.value)
    count.textContent =
      map.cars.length === 0
        ? 'No car has sent data in the last two minutes.'
        : `Cars: ${map.cars.length}. The numbers are speeds in km/h. P is parked, and × is deactivated.`
    const items = map.alerts.map(({ time, car, kind }) =>
      make(
        'li',
        {},
        make('b', {}, kind),
        make('a', { href: `#Cars/${car}` }, car),
        clock(time * 1000),
      ),
    )
    if (items.length === 0) items.push(make('li', { className: 'muted' }, 'None yet.'))
    // Do not replace an unchanged list, so that it keeps the keyboard focus.
    const isChanged = items.map((item) => item.textContent).join('') !== list.textContent
    if (isChanged) list.replaceChildren(...items)
  })
  const streets = make('section', { className: 'card map' }, city.svg, count)
  return [make('div', { className: 'columns' }, streets, limits), card('Latest alerts', list)]
}

/** `map` always has the latest cars and alerts. */
function createLimits(devices, city, map, mayChange) {
  const car = select('car', [...devices.keys()])
  const limit = input('speedLimit', { type: 'number', min: 10, max: 200, disabled: !mayChange })
  const hint = make('small')
  /** The fields that the user has edited. */
  let edits = {}
  let edit

  function editGeofence(corners) {
    edits.geofence = corners
    setGeofence(corners)
  }
  function setGeofence(corners) {
    city.showArea(corners)
    const how = mayChange
      ? ' To draw one, drag on the map, or tap two corners on a touch screen.'
      : ''
    hint.textContent = `The geofence is ${corners ? 'the blue area' : 'the city limits'}.${how}`
  }
  function choose(id) {
    edits = {}
    edit = editorOf(`/devices/${id}`, devices.get(id))
    car.value = id
    limit.value = devices.get(id).speedLimit
    setGeofence(devices.get(id).geofence ?? null)
    city.showCars(map, id)
  }
  function surroundCar() {
    const position = map.cars.find((each) => each.car === car.value)
    if (position === undefined) return
    const corner = (by) => toPoint(position).map((value) => value + by)
    editGeofence(rectangle(corner(-0.6 * BLOCK), corner(0.6 * BLOCK)))
  }
  async function save({ car: id }, trail, actionId) {
    // The alert may be faster than the response.
    const saved = Math.floor(Date.now() / 1000)
    const sent = JSON.stringify(edits)
    const device = await edit('PATCH', { ...edits }, actionId).catch(async (error) => {
      if (error.status !== 412) throw error
      devices.set(id, await api('GET', `/devices/${id}`))
      if (car.value === id) choose(id)
      throw error
    })
    devices.set(id, device)
    if (car.value === id && JSON.stringify(edits) === sent) choose(id)
    await awaitAlert(device, saved, map, trail)
  }

  car.addEventListener('change', () => choose(car.value))
  limit.addEventListener('input', () => (edits.speedLimit = limit.valueAsNumber))
  followPointer(
    city.svg,
    (corners) => mayChange && editGeofence(corners),
    (id) => devices.has(id) && id !== car.value && choose(id),
  )
  city.svg.classList.toggle('editable', mayChange)
  choose(car.value)
  const fields = [row(field('Car', car), field('Speed limit (km/h)', limit)), hint]
  const presets = row(
    button('Around the car', surroundCar),
    button('City limits', () => editGeofence(null)),
  )
  if (mayChange) return form('Limits', 'Save limits', save, ...fields, presets)
  return form('Limits', null, save, ...fields, make('small', {}, 'Only an owner can change them.'))
}

async function awaitAlert({ id, speedLimit, geofence }, saved, map, trail) {
  trail.passed('devices', `${speedLimit} km/h, in ${geofence ? 'its own geofence' : 'the city'}.`)
  const isCaused = ({ car, kind, time }) =>
    car === id && time >= saved && ['speeding', 'left the area'].includes(kind)
  const what = `${id} to leave, or to exceed its limit by 10 km/h`
  const { kind, speed } = await trail.waitFor(what, () => map.alerts.findLast(isCaused), Infinity)
  trail.passed('readings', `${id} reports ${speed} km/h and its position.`)
  trail.passed('alerts', `The rules found: ${kind}.`, 'bad')
  trail.passed('alert-history', 'The alert has arrived.')
}
