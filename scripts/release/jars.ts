// Builds the portable jar, the jar for @EmbeddedKafka, and the platform jar, which also carries Node.
import { hash } from 'node:crypto'
import { copyFileSync, cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type Build, CODE_CACHE, copyNode, runTool } from './build.ts'

const RESOURCES = 'dev/samsa/kafka'

/** Returns the paths of the jars and of their POMs. */
export function buildJars(build: Build): string[] {
  const { node, out, work } = build
  const project = path.join(build.root, 'sdks', 'java')
  runTool(
    build,
    'mvn',
    '--batch-mode',
    '--quiet',
    '--file',
    path.join(project, 'all.xml'),
    '-DskipTests',
    'clean',
    'package',
  )
  const name = `samsa-kafka-${build.version}`
  const [portable, pom] = copyArtifact(project, name, out)
  const embedded = copyArtifact(
    path.join(project, 'embedded-kafka'),
    `samsa-embedded-kafka-${build.version}`,
    out,
  )
  if (node === undefined) return [portable, pom, ...embedded]

  const added = path.join(work, 'jar')
  const directory = path.join(added, RESOURCES, 'node', node.target)
  copyNode(node, directory)
  writeFileSync(path.join(directory, 'sha256'), node.sha256)
  if (build.codeCache !== undefined) addCodeCache(build.codeCache, project, added)
  const platform = path.join(out, `${name}-${node.target}.jar`)
  copyFileSync(portable, platform)
  runTool(build, 'jar', '--update', '--file', platform, '-C', added, 'dev')
  return [portable, platform, pom, ...embedded]
}

/** Extends the index that bundle-runtime.mjs wrote. Its new hash gives the runtime another folder. */
function addCodeCache(codeCache: string, project: string, added: string): void {
  cpSync(codeCache, path.join(added, RESOURCES, 'runtime', CODE_CACHE), { recursive: true })
  const index = path.join(RESOURCES, 'runtime.index')
  const portable = readFileSync(path.join(project, 'target', 'classes', index), 'utf8')
  const lines = portable.trimEnd().split('\n')
  let digest = lines.shift()
  for (const name of readdirSync(codeCache)) {
    const bytes = readFileSync(path.join(codeCache, name))
    lines.push(`${bytes.length} ${CODE_CACHE}/${name}`)
    digest = hash('sha256', `${digest} ${name} ${hash('sha256', bytes)}`)
  }
  writeFileSync(path.join(added, index), [digest, ...lines, ''].join('\n'))
}

function copyArtifact(project: string, name: string, out: string): [jar: string, pom: string] {
  const [jar, pom] = [path.join(out, `${name}.jar`), path.join(out, `${name}.pom`)]
  copyFileSync(path.join(project, 'target', `${name}.jar`), jar)
  copyFileSync(path.join(project, 'pom.xml'), pom)
  return [jar, pom]
}
