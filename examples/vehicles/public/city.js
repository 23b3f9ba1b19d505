// Draws the streets, a geofence and the cars, and lets the user mark a rectangle.
import { draw } from './elements.js'
import { settings } from './session.js'

export const BLOCK = 100
const { start, end, columns, rows } = settings.streets
const [WIDTH, HEIGHT] = [(columns - 1) * BLOCK, (rows - 1) * BLOCK]
/** With more cars than this, their names would hide each other. */
const MAX_NAMES = 8

export const toPoint = ({ lat, lon }) => [
  ((lon - start.lon) / (end.lon - start.lon)) * WIDTH,
  ((lat - start.lat) / (end.lat - start.lat)) * HEIGHT,
]

const toPosition = ([x, y]) => ({
  lat: Number((start.lat + (y / HEIGHT) * (end.lat - start.lat)).toFixed(6)),
  lon: Number((start.lon + (x / WIDTH) * (end.lon - start.lon)).toFixed(6)),
})

/** Returns the geofence that has two opposite corners at these points. */
export function rectangle([x1, y1], [x2, y2]) {
  return [
    [x1, y1],
    [x2, y1],
    [x2, y2],
    [x1, y2],
  ].map(toPosition)
}

export const isRecent = (seconds) => seconds > Date.now() / 1000 - 10

export function createCity() {
  const viewBox = `-25 -25 ${WIDTH + 50} ${HEIGHT + 50}`
  const svg = draw('svg', { class: 'city', viewBox, role: 'img', 'aria-label': 'Map of the cars' })
  for (let x = 10; x < WIDTH; x += BLOCK) {
    for (let y = 10; y < HEIGHT; y += BLOCK) {
      svg.append(draw('rect', { class: 'block', x, y, width: 80, height: 80, rx: 10 }))
    }
  }
  const area = svg.appendChild(draw('polygon', { class: 'area' }))
  const dots = new Map()

  function showCars({ cars, alerts }, selected) {
    for (const [car, dot] of dots) {
      if (!cars.some((each) => each.car === car) && dots.delete(car)) dot.remove()
    }
    for (const { car, time, speed, isActive, ...position } of cars) {
      if (!dots.has(car)) dots.set(car, svg.appendChild(createDot(car)))
      const [dot, [x, y]] = [dots.get(car), toPoint(position)]
      const isParked = !isRecent(time / 1000)
      dot.classList.toggle(
        'bad',
        alerts.some((alert) => alert.car === car && isRecent(alert.time)),
      )
      dot.classList.toggle('parked', isParked || !isActive)
      dot.classList.toggle('selected', car === selected)
      dot.classList.toggle('named', car === selected || cars.length <= MAX_NAMES)
      dot.style.transform = `translate(${x}px, ${y}px)`
      dot.querySelector('.speed').textContent = isActive ? (isParked ? 'P' : speed) : '×'
    }
    // The last element is drawn on top.
    if (dots.has(selected) && dots.get(selected) !== svg.lastChild) svg.append(dots.get(selected))
  }

  /** Null stands for the city limits. */
  function showArea(geofence) {
    area.setAttribute('points', (geofence ?? settings.area).map(toPoint).join(' '))
    area.classList.toggle('own', geofence !== null)
  }

  showArea(null)
  return { svg, showCars, showArea }
}

/**
 * Calls `onRectangle` while the user drags a rectangle. A finger that drags scrolls the page, so it
 * taps two corners instead. A click on a car calls `onCar`.
 */
export function followPointer(svg, onRectangle, onCar) {
  const mark = draw('circle', { class: 'corner', r: 10 })
  let corner
  const pointOf = ({ clientX, clientY }) => {
    const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(svg.getScreenCTM().inverse())
    return [x, y]
  }
  function stretch(event) {
    const point = pointOf(event)
    const isLarge = corner?.every((value, axis) => Math.abs(value - point[axis]) > BLOCK / 4)
    if (isLarge) onRectangle(rectangle(corner, point))
    return isLarge
  }
  function dropCorner() {
    corner = undefined
    mark.remove()
  }
  svg.addEventListener('pointerdown', (event) => {
    const car = event.target.closest('.car')?.dataset.car
    if (corner !== undefined) return
    if (car === undefined) corner = pointOf(event)
    else onCar(car)
  })
  svg.addEventListener('pointermove', (event) => event.pointerType === 'mouse' && stretch(event))
  svg.addEventListener('pointerup', (event) => {
    const isFirstTap = event.pointerType !== 'mouse' && corner !== undefined && !mark.isConnected
    if (stretch(event) || !isFirstTap) return dropCorner()
    mark.setAttribute('transform', `translate(${corner})`)
    svg.append(mark)
  })
  svg.addEventListener('pointercancel', dropCorner)
  svg.addEventListener('pointerleave', (event) => event.pointerType === 'mouse' && dropCorner())
}

function createDot(car) {
  const texts = [
    draw('text', { class: 'speed', y: 6 }),
    draw('text', { class: 'name', y: -26 }, car),
  ]
  const shape = draw('g', {}, draw('circle', { r: 18 }), ...texts)
  return draw('g', { class: 'car', 'data-car': car }, draw('title', {}, car), shape)
}
