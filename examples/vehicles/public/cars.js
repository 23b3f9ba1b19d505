// The list of devices with each car's health, and the view of one car's trips and alerts.
import { clock, field, form, input, make, option, table, showError } from './elements.js'
import { api } from './session.js'

export async function carsView({ isAtLeast, show }) {
  const [devices, users, accuracy] = await Promise.all(
    ['/devices', '/users', '/accuracy'].map((path) => api('GET', path)),
  )

  function row({ id, model, user, isActive, speedLimit, health }) {
    const disabled = !isAtLeast('owner')
    const change = (body) =>
      api('PATCH', `/devices/${id}`, body).then(
        () => showError(''),
        ({ message }) => show().then(() => showError(message)),
      )
    const on = make('input', {
      type: 'checkbox',
      checked: isActive,
      disabled,
      ariaLabel: `${id} is active`,
    })
    const limit = make('input', {
      type: 'number',
      value: speedLimit,
      step: 10,
      disabled,
      ariaLabel: `Speed limit of ${id}`,
    })
    on.addEventListener('change', () => change({ isActive: on.checked }))
    limit.addEventListener('change', () => change({ speedLimit: limit.valueAsNumber }))
    const days = health?.daysToOilChange
    const maintenance = [
      make('b', { className: 'bad' }, health?.due.join(', ')),
      days > 0 && make('small', {}, `oil change in ${days === 1 ? 'a day' : `${days} days`}`),
    ]
    return [
      [make('a', { href: `#Cars/${id}` }, id), make('small', {}, `${model} · ${user}`)],
      on,
      limit,
      maintenance,
    ]
  }

  const { count, error, constant, errorOfConstant } = accuracy
  const accuracyText = () =>
    `The ${count} past oil change predictions were off by ${error.toFixed(1)} days on average. ` +
    `The best constant estimate (${constant} days) was off by ${errorOfConstant.toFixed(1)} days.`
  const register = form(
    'Register',
    (values) => api('POST', '/devices', values).then(show),
    field('Device', input('id', { placeholder: 'car-51' })),
    field('Model', input('model')),
    field(
      'User',
      make(
        'select',
        { name: 'user' },
        users.map(({ name }) => option(name)),
      ),
    ),
  )
  return [
    isAtLeast('support') && register,
    count > 0 && make('p', {}, accuracyText()),
    table(['Car', 'Active', 'Limit (km/h)', 'Maintenance'], devices.map(row)),
  ]
}

export async function carView(id) {
  const [trips, alerts] = await Promise.all(
    ['trips', 'alerts'].map((what) => api('GET', `/devices/${id}/${what}`)),
  )
  const duration = (seconds) => `${Math.floor(seconds / 60)} min ${seconds % 60} s`
  const tripRow = ({ time, seconds, km, topSpeed }) => [
    clock(time * 1000),
    duration(seconds),
    `${km} km`,
    `${topSpeed} km/h`,
  ]
  const alertRow = ({ time, kind, speed }) => [clock(time * 1000), kind, `${speed} km/h`]
  const newestFirst = (headers, rows) =>
    rows.length === 0 ? make('p', {}, 'None yet.') : table(headers, rows.toReversed())
  return [
    make('h2', {}, `Trips of ${id}`),
    newestFirst(['Start', 'Duration', 'Distance', 'Top speed'], trips.map(tripRow)),
    make('h2', {}, 'Alerts'),
    newestFirst(['Time', 'Type', 'Speed'], alerts.map(alertRow)),
  ]
}
