// The list of devices with each car's health.
import { nextOilChange } from './car.js'
import { card, field, form, input, make, row, select, showError, table } from './elements.js'
import { api, editorOf } from './session.js'

const HEADERS = ['Car', 'Active', 'Limit (km/h)', 'Maintenance']

export async function carsView({ isAtLeast, showAfterError }) {
  const [devices, users, accuracy] = await Promise.all(
    ['/devices', '/users', '/accuracy'].map((path) => api('GET', path)),
  )

  function cellsOf(device) {
    const { id, model, user, isActive, speedLimit, health } = device
    const disabled = !isAtLeast('owner')
    const edit = editorOf(`/devices/${id}`, device)
    const change = (body) => edit('PATCH', body).then(() => showError(''), showAfterError)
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
    const maintenance = [
      make('b', { className: 'bad' }, health?.due.join(', ')),
      make('small', {}, nextOilChange(health)),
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
  const list = make('div', {}, table(HEADERS, devices.map(cellsOf)))
  async function register(fields, trail, actionId) {
    const { id, user } = await api('POST', '/devices', fields, actionId)
    trail.passed('devices', `${id} belongs to ${user}.`)
    trail.passed('devices-valid', 'The intake now admits its readings.')
    list.replaceChildren(table(HEADERS, (await api('GET', '/devices')).map(cellsOf)))
  }
  const fields = row(
    field('Device', input('id', { placeholder: 'car-51' })),
    field('Model', input('model')),
    field(
      'User',
      select(
        'user',
        users.map(({ name }) => name),
      ),
    ),
  )
  return [
    isAtLeast('support') && form('New device', 'Register', register, fields),
    card('Cars', list, count > 0 && make('p', {}, make('small', {}, accuracyText()))),
  ]
}
