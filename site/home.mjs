// Derives the site's home page from the README. The README's reader has a clone of the repository,
// whereas the site's reader has yet to make one.

const MARKED = /<!-- site: replace -->[^]*?<!-- \/site -->/g
/** A link in the first column of a table. It would add a page for each source file of a part. */
const PART_LINK = /(?<=^\| )\[([^\]]+)\]\([^)]+\)/gm
const INSTALL = `With Node.js 26 or newer, clone Samsa from the URL of its Git repository, and start it:

\`\`\`sh
git clone https://HOST/OWNER/samsa.git
cd samsa
npm start   # start a broker on localhost:9092
\`\`\``

/**
 * Replaces the README's first marked passage with the commands that clone Samsa, and removes the other.
 * @param {string} readme
 */
export function homePage(readme) {
  let passages = 0
  return readme
    .replaceAll(MARKED, () => (passages++ === 0 ? INSTALL : ''))
    .replaceAll(PART_LINK, '$1')
    .replace('Part and its source', 'Part')
}
