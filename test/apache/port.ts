// Released programs import this path.
export { stablePort } from '../support/port.ts'
