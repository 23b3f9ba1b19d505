// Shows the users as a tree, and a form for adding a user. The countries and states come from a service.
import { card, field, form, input, make, option, row, select } from './elements.js'
import { api, editorOf } from './session.js'

const byName = (a, b) => a.name.localeCompare(b.name)

export async function peopleView({ me, show, showAfterError }) {
  const users = (await api('GET', '/users')).toSorted(byName)

  function branch(user) {
    const { name, fullName, role, place, isActive } = user
    const facts = make(
      'small',
      {},
      [name, role, place, !isActive && 'locked'].filter(Boolean).join(' · '),
    )
    const edit = editorOf(`/users/${name}`, user)
    const onclick = () => edit('PATCH', { isActive: !isActive }).then(show, showAfterError)
    const lock =
      me.rolesBelow.includes(role) && make('button', { onclick }, isActive ? 'Lock' : 'Unlock')
    const below = users.filter(({ superior }) => superior === name)
    return make(
      'li',
      {},
      row(make('span', {}, fullName, facts), lock),
      make('ol', {}, below.map(branch)),
    )
  }
  const tops = users.filter(({ superior }) => !users.some(({ name }) => name === superior))
  const tree = make('ol', { className: 'people' }, tops.map(branch))
  return [card('People', tree), me.rolesBelow.length > 0 && (await newUser(me, show))]
}

async function newUser(me, show) {
  const options = async (path) =>
    (await api('GET', path)).toSorted(byName).map(({ code, name }) => option(code, name))
  const country = make('select', {}, await options('/countries'))
  const state = make('select', { name: 'place' })
  const loadStates = async () =>
    state.replaceChildren(
      option(country.value, 'none'),
      ...(await options(`/countries/${country.value}/states`)),
    )
  country.addEventListener('change', loadStates)
  country.value = 'AT'
  await loadStates()
  const password = input('password', {
    type: 'password',
    minLength: 8,
    autocomplete: 'new-password',
  })
  return form(
    'Add a user',
    'Add',
    (values, _trail, actionId) => api('POST', '/users', values, actionId).then(show),
    row(
      field('User name', input('name')),
      field('Full name', input('fullName')),
      field('Password', password),
    ),
    row(
      field('Role', select('role', me.rolesBelow)),
      field('Country', country),
      field('State', state),
    ),
  )
}
