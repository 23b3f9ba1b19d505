// The view of one car: its recent speed, its health, its trips and its alerts.
import {
  card,
  clock,
  draw,
  field,
  follow,
  form,
  make,
  row,
  select,
  showError,
  table,
} from './elements.js'
import { api, editorOf } from './session.js'

const CHART = { seconds: 120, width: 600, height: 170 }
const MAX_ROWS = 10

export async function carView(id, { isAtLeast }) {
  const opened = await api('GET', `/devices/${id}`)
  const [title, chart, trips, alerts] = [make('h2'), make('div'), make('div'), make('div')]
  const removal = new AbortController()

  async function update() {
    const [device, speeds, ...histories] = await Promise.all(
      ['', '/speeds', '/trips', '/alerts'].map((what) => api('GET', `/devices/${id}${what}`)),
    )
    title.textContent = `${id} · ${device.model} · ${device.user}${device.isActive ? '' : ' · deactivated'}`
    chart.replaceChildren(...createChart(speeds, device.speedLimit))
    trips.replaceChildren(
      newest(['Start', 'Duration', 'Distance', 'Top speed'], histories[0], tripRow),
    )
    alerts.replaceChildren(newest(['Time', 'Type', 'Speed'], histories[1], alertRow))
  }
  function stopFollowing() {
    removal.abort()
    // An update may have missed the device already.
    showError('')
  }

  await follow(chart, update, removal.signal)
  return [
    make(
      'div',
      { className: 'columns' },
      make('section', { className: 'card' }, title, chart),
      card('Health', ...describeHealth(opened)),
    ),
    isAtLeast('support') && (await createDeviceForm(opened, stopFollowing)),
    make(
      'div',
      { className: 'columns even' },
      card(`Trips of ${id}`, trips),
      card('Alerts', alerts),
    ),
  ]
}

async function createDeviceForm(opened, onRemoved) {
  const { id } = opened
  const users = select('user', (await api('GET', '/users')).map(({ name }) => name).toSorted())
  let shown, edit
  function load(device) {
    shown = device
    users.value = device.user
    edit = editorOf(`/devices/${id}`, device)
  }

  async function reassign(user, trail, actionId) {
    const isNewUser = user !== shown.user
    load(await edit('PATCH', { user }, actionId))
    if (!isNewUser) return trail.passed('devices', `${id} still belongs to ${user}.`)
    trail.passed('devices', `${id} belongs to ${user}, and has the default limits.`)
    trail.passed('devices-valid', `${user} sees nothing from before the car was theirs.`)
  }
  async function remove(trail, actionId) {
    if (!confirm(`Remove ${id}? Its limits are deleted, and its readings are refused.`)) return
    await edit('DELETE', undefined, actionId)
    onRemoved()
    trail.passed('devices', `A tombstone has deleted ${id}.`)
    trail.passed('devices-valid', 'The intake now refuses its readings.')
  }
  async function change({ user, action }, trail, actionId) {
    try {
      await (action === 'remove' ? remove(trail, actionId) : reassign(user, trail, actionId))
    } catch (error) {
      if (error.status === 412) load(await api('GET', `/devices/${id}`))
      throw error
    }
  }

  load(opened)
  const buttons = [
    make('button', { className: 'primary' }, 'Reassign'),
    make('button', { name: 'action', value: 'remove', className: 'bad' }, 'Remove device'),
  ]
  const hint = make('small', {}, 'Reassigning a car deletes its speed limit and geofence.')
  return form('Device', null, change, row(field('User', users), ...buttons), hint)
}

function createChart(speeds, limit) {
  const { seconds, width, height } = CHART
  const top = 1.15 * Math.max(limit, ...speeds.map(({ speed }) => speed))
  const x = (time) => width * (1 - (Date.now() / 1000 - time) / seconds)
  const y = (speed) => height * (1 - speed / top)
  // A parked car sends nothing, which leaves a gap in the line.
  const steps = speeds.map(({ time, speed }, i) => {
    const isJoined = time - speeds[i - 1]?.time < 10
    return `${isJoined ? 'L' : 'M'}${x(time)} ${y(speed)}`
  })
  const label = 'The speed in the last two minutes, and the speed limit'
  const size = { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none' }
  const last = speeds.at(-1)
  return [
    last === undefined
      ? make('p', { className: 'muted' }, 'No reading in the last two minutes.')
      : make(
          'p',
          { className: 'muted' },
          make('span', { className: 'number' }, `${last.speed}`),
          ' km/h',
        ),
    draw(
      'svg',
      { class: 'chart', role: 'img', 'aria-label': label, ...size },
      draw('path', { class: 'limit', d: `M0 ${y(limit)}H${width}` }),
      draw('path', { class: 'speeds', d: steps.join('') }),
    ),
    row(...['2 min ago', `Limit: ${limit} km/h`, 'now'].map((text) => make('small', {}, text))),
  ]
}

function describeHealth({ health, suggestions }) {
  if (health === null) return [make('p', { className: 'muted' }, 'No checkup yet.')]
  const { oilLife, oilLevel, coolantLevel, tyres } = health
  const gauge = (name, percent) => {
    const item = make('li', {}, row(make('span', {}, name), `${Math.round(percent)} %`))
    item.style.setProperty('--size', `${percent}%`)
    return item
  }
  const gauges = [
    gauge('Oil life', oilLife),
    gauge('Oil level', oilLevel),
    gauge('Coolant', coolantLevel),
  ]
  const advice = suggestions.map((text) => make('li', { className: 'bad' }, text))
  return [
    make('ul', { className: 'gauges' }, gauges),
    row(make('span', {}, 'Tyres'), `${tyres.map((bar) => bar.toFixed(1)).join(' · ')} bar`),
    make('h3', {}, 'Suggestions'),
    make('ul', {}, advice.length > 0 ? advice : make('li', {}, 'Nothing is due.')),
    make('small', {}, nextOilChange(health)),
  ]
}

export function nextOilChange(health) {
  const days = health?.daysToOilChange
  return days > 0 && `Next oil change in ${days === 1 ? 'a day' : `${days} days`}`
}

function newest(headers, rows, toCells) {
  if (rows.length === 0) return make('p', { className: 'muted' }, 'None yet.')
  return table(headers, rows.slice(-MAX_ROWS).toReversed().map(toCells))
}

function tripRow({ time, seconds, km, topSpeed }) {
  const duration = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')} min`
  return [clock(time * 1000), duration, `${km} km`, `${topSpeed} km/h`]
}

function alertRow({ time, kind, speed }) {
  return [clock(time * 1000), kind, `${speed} km/h`]
}
