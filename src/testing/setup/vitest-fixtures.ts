// Makes the fixtures of Vitest's `test.extend` count as set-up if they outlive a test. Vitest starts
// them in the first test or hook that needs them, and has no hook for that.
import type { Blocks } from './blocks.ts'

type FixtureFunction = (context: unknown, use: (value: unknown) => Promise<void>) => Promise<void>

interface Registration {
  readonly scope?: string
  value: unknown
}

/** The result of a call of `test.extend`. Its class lists all of them, since Vitest 4.1. */
interface Definition {
  readonly _registrations?: ReadonlyMap<string, Registration>
  readonly constructor: { readonly _definitions?: readonly Definition[] }
}

type Chainable = Readonly<Record<symbol, { getFixtures?(): Definition | undefined } | undefined>>

/** Takes Vitest's `test`. Returns a function that undoes the changes. */
export function watchVitestFixtures(test: object, blocks: Blocks): () => void {
  const originals = new Map<Registration, unknown>()
  for (const registration of registrationsOf(test as Chainable)) {
    const { scope = 'test', value } = registration
    if (scope === 'test' || typeof value !== 'function' || originals.has(registration)) continue
    originals.set(registration, value)
    registration.value = asSetUp(value as FixtureFunction, blocks)
  }
  return () => {
    for (const [registration, value] of originals) registration.value = value
  }
}

function registrationsOf(test: Chainable): Registration[] {
  const key = Object.getOwnPropertySymbols(test).find(
    ({ description }) => description === 'kChainableContext',
  )
  const definitions = (key && test[key]?.getFixtures?.()?.constructor._definitions) ?? []
  return definitions.flatMap(({ _registrations }) => [...(_registrations?.values() ?? [])])
}

/** Vitest keeps a fixture's location in its properties. */
function asSetUp(fixture: FixtureFunction, blocks: Blocks): FixtureFunction {
  const wrapper: FixtureFunction = async (context, use) => {
    const resume = await blocks.outerSetUpStarts()
    let resumed: Promise<void> | undefined
    const resumeOnce = (): Promise<void> => (resumed ??= resume())
    await fixture(context, (value) => resumeOnce().then(() => use(value))).finally(resumeOnce)
  }
  return Object.assign(wrapper, fixture)
}
