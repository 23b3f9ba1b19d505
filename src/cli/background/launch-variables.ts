// The environment variables that belong to a broker's launch. The running broker holds them for its
// next start. They may be secrets, so they travel only through the control socket.
import { type Environment, environmentEntries, TOPIC_VARIABLES } from '../../config/environment.ts'
import { isKnown } from '../../config/load.ts'
import type { Launch } from '../shared/background-control.ts'

type Variables = Launch['variables']

/** KAFKA_OPTS names the JAAS file, and the truststore for an identity provider. */
const WITHOUT_KEY = [...TOPIC_VARIABLES, 'KAFKA_OPTS']

/** Returns the variables that configure a broker. */
export function launchVariables(environment: Environment): Variables {
  // The container image derives keys from the variables of other images.
  const isContainer = environment['SAMSA_CONTAINER'] === 'true'
  const withKey = environmentEntries(environment)
    .filter(({ name }) => isContainer || isKnown(name))
    .map(({ variable }) => variable)
  const names = [...withKey, ...WITHOUT_KEY].filter((name) => environment[name] !== undefined)
  return Object.fromEntries(names.map((name) => [name, environment[name]!]))
}

/**
 * Returns the environment for the next start of a broker that was launched with these variables. A
 * variable of the caller wins, also if it sets the same key under another name.
 */
export function nextEnvironment(launched: Variables, caller: Environment): Environment {
  const keys = new Set(environmentEntries(caller).map(({ name }) => name))
  const replaced = environmentEntries(launched)
    .filter(({ name }) => keys.has(name))
    .map(({ variable }) => variable)
  const isKept = (name: string): boolean => caller[name] === undefined && !replaced.includes(name)
  const kept = Object.entries(launched).filter(([name]) => isKept(name))
  return { ...caller, ...Object.fromEntries(kept) }
}

/** Returns an environment in which these are the only variables that configure a broker. */
export function replacedVariables(environment: Environment, variables: Variables): Environment {
  const old = launchVariables(environment)
  const others = Object.entries(environment).filter(([name]) => old[name] === undefined)
  return { ...Object.fromEntries(others), ...variables }
}
