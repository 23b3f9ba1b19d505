// Loads the JUnit Platform probe of the Java package into Surefire and Failsafe. A project that
// depends on the Java package has the probe already. Otherwise junit-xml.ts reads the reports.
import type { Launch } from './launch.ts'

/** The path of the probe's JAR. It is set if Samsa was started from the Java package. */
export const JUNIT_PROBE_VARIABLE = 'SAMSA_JUNIT_PROBE'

const CLASSPATH_PROPERTY = 'maven.test.additionalClasspath'

export function installMavenProbe(launch: Launch): void {
  const { [JUNIT_PROBE_VARIABLE]: jar, MAVEN_OPTS = '' } = launch.environment
  // Unlike MAVEN_ARGS, MAVEN_OPTS does not override the project's .mvn/maven.config. Maven's script
  // splits it at spaces, and ignores quotes.
  if (!jar || /[\s,]/.test(jar) || MAVEN_OPTS.includes(CLASSPATH_PROPERTY)) return
  launch.append('MAVEN_OPTS', `-D${CLASSPATH_PROPERTY}=${jar}`)
}
