// The library for `require`: the files of its ES modules, each turned into CommonJS. esbuild shares
// chunks between ES modules only, and a bundle for each entry would hold the broker twice.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

/**
 * @param {typeof import('esbuild')} esbuild
 * @param {readonly string[]} files ES modules of one folder, as esbuild wrote them
 * @param {string} folder one level below theirs
 * @param {import('esbuild').TransformOptions} options
 */
export async function writeCommonJs(esbuild, files, folder, options) {
  mkdirSync(folder)
  await Promise.all(
    files.map(async (file) => {
      const { code } = await esbuild.transform(requiring(readFileSync(file, 'utf8')), options)
      writeFileSync(path.join(folder, `${path.basename(file, '.js')}.cjs`), code)
    }),
  )
}

/** Takes the names of other chunks once: left to esbuild, each use would call a getter. That is
 * right as long as no export is assigned again, which the linter sees to. */
function requiring(text) {
  return text
    .replaceAll(/\b(from |import |import\()"\.\/([\w-]+\.cjs)"/g, '$1"../$2"')
    .replaceAll(/\b(from |import |import\()"\.\/([\w-]+)\.js"/g, '$1"./$2.cjs"')
    .replaceAll(
      /^import (\{[^}]*\}) from ("\.\/[\w-]+\.cjs");$/gm,
      (_, names, file) => `const ${names.replaceAll(' as ', ': ')} = require(${file});`,
    )
}
