// Makes Gradle run its test tasks again, and loads the JUnit Platform probe of the Java package.
// Environment variables are not inputs of a task, so Gradle would report UP-TO-DATE or FROM-CACHE.
//
// `gradle` and `gradlew` get an init script. Any other command might start Gradle too, so the build
// cache is turned off in GRADLE_OPTS.
import path from 'node:path'
import { gradleReportFolders, type JvmBuilds, pathsIn } from './jvm-builds.ts'
import { type Launch, unlessFileError } from './launch.ts'
import { JUNIT_PROBE_VARIABLE } from './maven.ts'

const INIT_SCRIPT = `allprojects {
  tasks.withType(Test).configureEach {
    outputs.upToDateWhen { false }
    outputs.cacheIf { false }
  }
}
`
const OTHER_RUNNER = /(^|[\\/])(mvn[wd]?|pytest|go|jest|vitest|mocha)(\.(exe|cmd|bat))?$/i

export function disableGradleCaches(launch: Launch, builds: JvmBuilds, mayDelete: boolean): void {
  if (isGradle(launch)) {
    const script = launch.write('rerun-tests.gradle', INIT_SCRIPT)
    launch.command = launch.command.toSpliced(1, 0, '--init-script', script)
  } else if (mayStartGradle(launch, builds)) {
    // No variable adds an init script, and the user's Gradle home is not ours to change. A task
    // also runs again if an output is missing, so remove Gradle's own copy of the last results.
    launch.append('GRADLE_OPTS', '-Dorg.gradle.caching=false')
    if (mayDelete) deleteResults(launch, builds)
  }
}

function deleteResults({ site: { fs, root } }: Launch, builds: JvmBuilds): void {
  const real = (name: string): string => fs.realPath?.(name) ?? name
  for (const reports of gradleReportFolders(fs, builds)) {
    const folder = path.join(reports, 'binary')
    // A link anywhere below the root could lead to another project.
    const resolved = unlessFileError(() => path.relative(real(root), real(folder)))
    if (resolved !== path.relative(root, folder)) continue
    for (const file of pathsIn(fs, folder)) unlessFileError(() => fs.unlink(file))
  }
}

/** As an agent, the JAR is on the class path of every JVM, including Gradle's test workers. */
export function installGradleProbe(launch: Launch, builds: JvmBuilds): void {
  const jar = launch.environment[JUNIT_PROBE_VARIABLE]
  if (!jar || !(isGradle(launch) || mayStartGradle(launch, builds))) return
  launch.append('JAVA_TOOL_OPTIONS', /\s/.test(jar) ? `"-javaagent:${jar}"` : `-javaagent:${jar}`)
}

function mayStartGradle({ command: [program = ''] }: Launch, builds: JvmBuilds): boolean {
  return builds.gradle.length > 0 && !OTHER_RUNNER.test(program)
}

function isGradle({ command: [program = ''] }: Launch): boolean {
  return /(^|[\\/])gradlew?(\.bat)?$/i.test(program)
}
