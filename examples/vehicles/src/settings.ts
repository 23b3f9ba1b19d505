// The launcher configures the services with environment variables.

export function setting(name: string): string {
  const value = process.env[name]
  if (!value) throw new Error(`The variable ${name} is not set. Start the example with: npm start`)
  return value
}

/** Returns the port of the URL in a variable. */
export function portOf(name: string): number {
  return Number(new URL(setting(name)).port || 80)
}
