// Converts each ES module of the library to CommonJS. esbuild can share chunks only between ES
// modules, and a separate bundle for each entry would contain the broker twice.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

/**
 * @param {typeof import('esbuild')} esbuild
 * @param {readonly string[]} files the ES modules that esbuild wrote, all in one folder
 * @param {string} folder the output folder, a subfolder of the modules' folder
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

/**
 * Rewrites imports of other chunks so that they read each name once. With esbuild's own conversion,
 * every use would call a getter. This is correct only if no export is reassigned, which the linter
 * enforces.
 */
function requiring(text) {
  return text
    .replaceAll(/\b(from |import |import\()"\.\/([\w-]+\.cjs)"/g, '$1"../$2"')
    .replaceAll(/\b(from |import |import\()"\.\/([\w-]+)\.js"/g, '$1"./$2.cjs"')
    .replaceAll(
      /^import (\{[^}]*\}) from ("\.\/[\w-]+\.cjs");$/gm,
      (_, names, file) => `const ${names.replaceAll(' as ', ': ')} = require(${file});`,
    )
}
