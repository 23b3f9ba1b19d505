// The devices with the health of their cars, and the trips and alerts of one.
import { clock, field, form, input, make, option, table, tell } from './elements.js'
import { api } from './session.js'

export async function carsView({ isAtLeast, show }) {
  const [devices, users, accuracy] = await Promise.all(
    ['/devices', '/users', '/accuracy'].map((path) => api('GET', path)),
  )

  function row({ id, model, user, isActive, speedLimit, health }) {
    const disabled = !isAtLeast('owner')
    const change = (body) =>
      api('PATCH', `/devices/${id}`, body).then(
        () => tell(''),
        ({ message }) => show().then(() => tell(message)),
      )
    const on = make('input', { type: 'checkbox', checked: isActive, disabled, ariaLabel: `${id} is on` })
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
    const care = [
      make('b', { className: 'bad' }, health?.due.join(', ')),
      days > 0 && make('small', {}, `oil change in ${days === 1 ? 'a day' : `${days} days`}`),
    ]
    return [[make('a', { href: `#Cars/${id}` }, id), make('small', {}, `${model} · ${user}`)], on, limit, care]
  }

  const { count, error, constant, errorOfConstant } = accuracy
  const honesty = () =>
    `Earlier predictions of an oil change (${count}) were ${error.toFixed(1)} days off on average. ` +
    `The best constant, "in ${constant} days", was ${errorOfConstant.toFixed(1)} days off.`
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
    count > 0 && make('p', {}, honesty()),
    table(['Car', 'On', 'Limit, km/h', 'To service'], devices.map(row)),
  ]
}

export async function carView(id) {
  const [trips, alerts] = await Promise.all(['trips', 'alerts'].map((what) => api('GET', `/devices/${id}/${what}`)))
  const duration = (seconds) => `${Math.floor(seconds / 60)} min ${seconds % 60} s`
  const tripRow = ({ time, seconds, km, topSpeed }) => [
    clock(time * 1000),
    duration(seconds),
    `${km} km`,
    `${topSpeed} km/h`,
  ]
  const alertRow = ({ time, kind, speed }) => [clock(time * 1000), kind, `${speed} km/h`]
  const newestFirst = (heads, rows) =>
    rows.length === 0 ? make('p', {}, 'None yet.') : table(heads, rows.toReversed())
  return [
    make('h2', {}, `Trips of ${id}`),
    newestFirst(['Start', 'Duration', 'Distance', 'Top speed'], trips.map(tripRow)),
    make('h2', {}, 'Alerts'),
    newestFirst(['Time', 'Kind', 'Speed'], alerts.map(alertRow)),
  ]
}
