// Draws a card for each meter, and sends the commands of its switch.
import { create, fill, onState } from '../../lib/live.js'

const cards = new Map()

const resume = onState(({ meters }) => {
  const reporting = meters.filter(({ readings }) => readings.length > 0)
  document.querySelector('#waiting').hidden = reporting.length > 0
  // All cards use the same scales, so that they can be compared.
  const maxWatts = max(meters.flatMap(({ readings }) => readings.map(({ watts }) => watts)))
  const maxKWh = max(meters.flatMap(({ quarters }) => quarters.map(({ kWh }) => kWh)))

  for (const { name, readings, quarters } of reporting) {
    const card = cards.get(name) ?? addCard(name)
    const { time, watts, relay } = readings.at(-1)
    fill(card, { time: clock(time), power: kilowatts(watts) })
    drawPower(card, readings, maxWatts)
    card.querySelector('ol').replaceChildren(...quarters.map((each) => createBar(each, maxKWh)))
    drawRelay(card, relay)
  }
})

function addCard(name) {
  const card = create('meter', { name })
  const button = card.querySelector('button')
  button.ariaLabel = `Water heater of meter ${name}`
  button.addEventListener('click', () => sendCommand(card, name, button.ariaChecked !== 'true'))
  const next = [...cards.keys()].toSorted(byName).find((other) => byName(other, name) > 0)
  document.querySelector('#meters').insertBefore(card, cards.get(next) ?? null)
  cards.set(name, card)
  return card
}

function drawPower(card, readings, maxWatts) {
  const step = 100 / Math.max(1, readings.length - 1)
  const line = readings.map(({ watts }, i) => `${i * step},${100 - (98 * watts) / maxWatts}`)
  card.querySelector('polyline').setAttribute('points', line.join(' '))
  card.querySelector('polygon').setAttribute('points', `0,100 ${line.join(' ')} 100,100`)
  const peak = kilowatts(max(readings.map(({ watts }) => watts)))
  fill(card, { since: `Power since ${clock(readings[0].time)}, peak ${peak} kW` })
}

function createBar({ from, kWh }, maxKWh) {
  const bar = create('quarter', { time: clock(from), kWh: kWh.toFixed(2) })
  bar.style.setProperty('--size', kWh / maxKWh)
  return bar
}

/** The switch shows what the meter reports, so it moves only after the whole round trip. */
function drawRelay(card, isOn) {
  card.querySelector('.relay').hidden = isOn === undefined
  if (card.dataset.relay === String(isOn)) return
  card.dataset.relay = String(isOn)
  card.querySelector('button').ariaChecked = String(isOn === true)
  fill(card, { relay: isOn ? 'On, confirmed by the meter' : 'Off' })
}

async function sendCommand(card, meter, isOn) {
  // A paused page would not show the meter's confirmation.
  resume()
  fill(card, { relay: 'Waiting for the meter…' })
  const body = new URLSearchParams({ meter, state: isOn ? 'on' : 'off' })
  try {
    const response = await fetch('/relay', { method: 'POST', body })
    const problem = await response.text()
    if (!response.ok) fill(card, { relay: `The command failed: ${problem}` })
  } catch {
    fill(card, { relay: 'No response. It is safe to try again.' })
  }
}

const byName = (a, b) => a.localeCompare(b)
const clock = (seconds) => new Date(seconds * 1000).toTimeString().slice(0, 5)
const kilowatts = (watts) => (watts / 1000).toFixed(2)
const max = (numbers) => numbers.reduce((a, b) => Math.max(a, b), Number.EPSILON)
