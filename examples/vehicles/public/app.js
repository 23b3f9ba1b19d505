// The page layout and navigation. Hiding features that a role cannot use is only a convenience, because the services
// enforce the permissions.
import { ignoreRepeatedPresses } from '../../lib/actions.js'
import { carView } from './car.js'
import { carsView } from './cars.js'
import { make, REFRESH_MS, showError } from './elements.js'
import { logsView } from './logs.js'
import { mapView } from './map.js'
import { peopleView } from './people.js'
import { api, redirectToLogin, settings } from './session.js'

ignoreRepeatedPresses()
addEventListener('unhandledrejection', ({ reason }) => showError(reason.message))
document.getElementById('leave').addEventListener('click', () => {
  // The next user may not be allowed to see this car.
  history.replaceState(null, '', location.hash.split('/')[0])
  void redirectToLogin()
})
document
  .querySelector('footer')
  .append(...settings.notices.map(({ text }) => make('p', { className: 'notice' }, text)))

const main = document.querySelector('main')
const VIEWS = { Map: mapView, Cars: carsView, People: peopleView, Logs: logsView }

/** Returns whether the view has loaded. */
async function show() {
  const me = await api('GET', '/me')
  const isAtLeast = (role) => me.role === role || me.rolesBelow.includes(role)
  document.getElementById('who').textContent = `${me.fullName}, ${me.role}`

  const names = Object.keys(VIEWS).filter((name) => name !== 'Logs' || isAtLeast('support'))
  const { hash } = location
  const [wanted, car] = hash.slice(1).split('/')
  const current = names.includes(wanted) ? wanted : 'Map'
  const links = names.map((name) =>
    make(
      'a',
      {
        href: `#${name}`,
        className: name === current ? 'button primary' : 'button',
        ariaCurrent: name === current ? 'page' : null,
      },
      name,
    ),
  )
  document.querySelector('nav').replaceChildren(...links)

  showError('')
  const context = { me, isAtLeast, show, showAfterError }
  const view = car ? carView(car, context) : VIEWS[current](context)
  const parts = await view.catch(({ message }) => {
    if (location.hash === hash) showError(message)
    return []
  })
  if (location.hash === hash) main.replaceChildren(...parts.filter(Boolean))
  return parts.length > 0
}

/** A failed change may have left a wrong value in the view, so the view goes until it loads again. */
async function showAfterError(error) {
  const { hash } = location
  const hasLoaded = await show().catch(() => false)
  if (location.hash !== hash) return
  if (hasLoaded) return showError(error.message)
  main.replaceChildren()
  showError(`${error.message} Waiting for the current values…`)
  setTimeout(() => location.hash === hash && showAfterError(error), REFRESH_MS)
}

addEventListener('hashchange', () => show().then(() => scrollTo(0, 0)))
void show()
