// Re-exports the simulation's record batch helpers under the path that tests import.
export * from '../../src/simulation/clients/batches.ts'
