// The page layout and navigation. Hiding features that a role cannot use is only a convenience, because the services
// enforce the permissions.
import { carView, carsView } from './cars.js'
import { make, showError } from './elements.js'
import { logsView } from './logs.js'
import { mapView } from './map.js'
import { peopleView } from './people.js'
import { api, redirectToLogin, settings } from './session.js'

addEventListener('unhandledrejection', ({ reason }) => showError(reason.message))
document.getElementById('leave').addEventListener('click', redirectToLogin)
document
  .querySelector('footer')
  .append(...settings.notices.map(({ text }) => make('p', { className: 'notice' }, text)))

const VIEWS = { Map: mapView, Cars: carsView, People: peopleView, Logs: logsView }

async function show() {
  const me = await api('GET', '/me')
  const isAtLeast = (role) => me.role === role || me.rolesBelow.includes(role)
  document.getElementById('who').textContent = `${me.fullName}, ${me.role}`

  const names = Object.keys(VIEWS).filter((name) => name !== 'Logs' || isAtLeast('support'))
  const { hash } = location
  const [wanted, car] = hash.slice(1).split('/')
  const current = names.includes(wanted) ? wanted : 'Map'
  const links = names.map((name) =>
    make('a', { href: `#${name}`, ariaCurrent: name === current ? 'page' : null }, name),
  )
  document.querySelector('nav').replaceChildren(...links)

  showError('')
  const parts = await (car ? carView(car) : VIEWS[current]({ me, isAtLeast, show }))
  if (location.hash === hash)
    document.querySelector('main').replaceChildren(...parts.filter(Boolean))
}
addEventListener('hashchange', show)
void show()
