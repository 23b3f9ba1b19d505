// Runs Apicurio Registry with in-memory storage, for use through its Confluent-compatible API.
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { stablePort } from '../../support/port.ts'
import { type Program, runProgram, startProgram } from '../../support/program.ts'
import { fetched } from '../real-clients/fetched.ts'
import { mavenLibs } from '../real-clients/maven.ts'

const POM = 'test/e2e/schema-registry/verdicts/pom-apicurio.xml'

/** Downloads the registry. Returns its URL and a function that starts it with these JVM options. */
export async function apicurio(
  home: string,
): Promise<{ url: string; start: (java: string[]) => Program }> {
  const inside = (folder: string, end: string): string =>
    path.join(
      folder,
      readdirSync(folder).find((name) => name.endsWith(end)),
    )
  const unpacked = fetched('apicurio-unpacked', [POM], (fresh) => {
    runProgram('tar', ['xzf', inside(mavenLibs('apicurio', POM), '.gz'), '-C', fresh])
  })
  const port = await stablePort()
  const words = [
    '-Dquarkus.http.host=127.0.0.1',
    `-Dquarkus.http.port=${port}`,
    '-jar',
    inside(unpacked, 'runner.jar'),
  ]
  return {
    url: `http://127.0.0.1:${port}/apis/ccompat/v6`,
    start: (java) =>
      startProgram('java', [...java, ...words], {
        logFile: path.join(home, 'apicurio.log'),
        cwd: home,
      }),
  }
}
