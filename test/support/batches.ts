// The lab's record batches, under the name that tests import.
export * from '../../src/simulation/clients/batches.ts'
