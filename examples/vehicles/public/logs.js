// The view that searches the logs of all programs.
import { card, clock, field, form, input, make, option, row } from './elements.js'
import { api, settings } from './session.js'

export async function logsView() {
  if (settings.notices.some(({ server }) => server === 'OpenSearch')) {
    return [make('p', { className: 'card' }, 'Log search is off. The note below says why.')]
  }
  const [count, list] = [make('p', { role: 'status' }), make('ol', { className: 'lines' })]

  async function search(values) {
    const { total, services, lines } = await api('GET', `/logs?${new URLSearchParams(values)}`)
    count.textContent = `Lines found: ${total.toLocaleString('en')}.${total > lines.length ? ` Showing the latest ${lines.length}.` : ''}`
    const item = ({ time, service, level, message }) =>
      make(
        'li',
        {},
        clock(time),
        make('b', {}, service),
        make('span', { className: level }, level !== 'info' && `${level}: `, message),
      )
    list.replaceChildren(...lines.map(item))
    return Object.keys(services)
  }

  let services
  try {
    services = await search({})
  } catch ({ message }) {
    return [make('p', { className: 'card' }, `The logs cannot be searched: ${message}.`)]
  }
  const choice = (name, values) =>
    make(
      'select',
      { name },
      option('', 'all'),
      values.map((value) => option(value)),
    )
  const fields = [
    field(
      'Search terms',
      input('words', { type: 'search', required: false, placeholder: 'car-07 speeding' }),
    ),
    field('Service', choice('service', services)),
    field('Level', choice('level', ['info', 'warn', 'error'])),
  ]
  return [form('Logs', 'Search', search, row(...fields)), card('Lines', count, list)]
}
