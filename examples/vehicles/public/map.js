// The map with the cars that the user may see, and their latest alerts.
import { clock, make, showError } from './elements.js'
import { api, settings } from './session.js'

const BLOCK = 100
const { start, end, columns, rows } = settings.streets

function draw(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag)
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value)
  element.append(...children)
  return element
}

const place = ({ lat, lon }) => [
  ((lon - start.lon) / (end.lon - start.lon)) * (columns - 1) * BLOCK,
  ((lat - start.lat) / (end.lat - start.lat)) * (rows - 1) * BLOCK,
]

function drawCity() {
  const viewBox = `-20 -40 ${(columns - 1) * BLOCK + 40} ${(rows - 1) * BLOCK + 60}`
  const city = draw('svg', { viewBox, role: 'img', 'aria-label': 'Map of the cars' })
  for (let x = 0; x < columns - 1; x++) {
    for (let y = 0; y < rows - 1; y++) {
      city.append(
        draw('rect', {
          class: 'block',
          x: x * BLOCK + 10,
          y: y * BLOCK + 10,
          width: BLOCK - 20,
          height: BLOCK - 20,
          rx: 8,
        }),
      )
    }
  }
  city.append(draw('polygon', { class: 'area', points: settings.area.map(place).join(' ') }))
  return city
}

export async function mapView() {
  const [city, count, list] = [drawCity(), make('p'), make('ol')]
  const dots = new Map()

  async function update() {
    const { cars, alerts } = await api('GET', '/map')
    const isRecent = (seconds) => seconds > Date.now() / 1000 - 10
    for (const [car, dot] of dots)
      if (!cars.some((each) => each.car === car) && dots.delete(car)) dot.remove()
    for (const { car, time, speed, ...where } of cars) {
      if (!dots.has(car))
        dots.set(
          car,
          city.appendChild(
            draw(
              'g',
              {},
              draw('title', {}, car),
              draw('circle', { r: 11 }),
              draw('text', { y: -16 }),
            ),
          ),
        )
      const hasAlert = alerts.some((alert) => alert.car === car && isRecent(alert.time))
      const isParked = !isRecent(time / 1000)
      const [dot, [x, y]] = [dots.get(car), place(where)]
      dot.setAttribute('class', hasAlert ? 'car bad' : isParked ? 'car parked' : 'car')
      dot.style.transform = `translate(${x}px, ${y}px)`
      dot.lastChild.textContent = isParked ? 'P' : speed
    }
    count.textContent =
      cars.length === 0
        ? 'No car has sent data in the last two minutes.'
        : `Cars: ${cars.length}. The numbers are speeds in km/h.`
    const items = alerts.map(({ time, car, kind }) =>
      make(
        'li',
        {},
        clock(time * 1000),
        make('b', {}, kind),
        make('a', { href: `#Cars/${car}` }, car),
      ),
    )
    // Do not replace an unchanged list, so that it keeps the keyboard focus.
    if (items.map((item) => item.textContent).join('') !== list.textContent)
      list.replaceChildren(...items)
  }

  async function follow() {
    if (!city.isConnected) return
    showError(
      await update().then(
        () => '',
        ({ message }) => message,
      ),
    )
    setTimeout(follow, 1000)
  }
  await update()
  setTimeout(follow, 1000)
  return [
    make(
      'div',
      { className: 'map' },
      make('div', {}, city, count),
      make('section', {}, make('h2', {}, 'Latest alerts'), list),
    ),
  ]
}
