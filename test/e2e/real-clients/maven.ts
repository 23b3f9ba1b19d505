// Downloads the jars that a pom file pins into the cache outside the repository.
import { requireTool } from '../apache-kafka/libs.ts'
import { runProgram } from '../../support/program.ts'
import { fetched } from './fetched.ts'

/** Returns the directory that holds all runtime dependencies of the project in `pom`. */
export function mavenLibs(name: string, pom: string): string {
  return fetched(name, [pom], (fresh) => {
    requireTool('mvn', ['-v'])
    const goal = ['-q', '-B', '-f', pom, 'dependency:copy-dependencies']
    runProgram('mvn', [...goal, '-DincludeScope=runtime', `-DoutputDirectory=${fresh}`])
  })
}
