// Builds the portable jar, and from it the platform jar, which also carries Node.
import { copyFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type Build, copyNode, runTool } from './build.ts'

/** Returns the paths of the jars and of their POM. */
export function buildJars(build: Build): string[] {
  const { node, out, work } = build
  const project = path.join(build.root, 'sdks', 'java')
  const source = path.join(project, 'pom.xml')
  runTool(
    build,
    'mvn',
    '--batch-mode',
    '--quiet',
    '--file',
    source,
    '-DskipTests',
    'clean',
    'package',
  )
  const name = `samsa-kafka-${build.version}`
  const [portable, pom] = [path.join(out, `${name}.jar`), path.join(out, `${name}.pom`)]
  copyFileSync(path.join(project, 'target', `${name}.jar`), portable)
  copyFileSync(source, pom)
  if (node === undefined) return [portable, pom]

  const added = path.join(work, 'jar')
  const directory = path.join(added, 'dev', 'samsa', 'kafka', 'node', node.target)
  copyNode(node, directory)
  writeFileSync(path.join(directory, 'sha256'), node.sha256)
  const platform = path.join(out, `${name}-${node.target}.jar`)
  copyFileSync(portable, platform)
  runTool(build, 'jar', '--update', '--file', platform, '-C', added, 'dev')
  return [portable, platform, pom]
}
