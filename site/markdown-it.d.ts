// @types/markdown-it does not declare the individual rules.
declare module 'markdown-it/lib/rules_block/html_block.mjs' {
  import type { MarkdownRenderer } from 'vitepress'

  const htmlBlock: Parameters<MarkdownRenderer['block']['ruler']['at']>[1]
  export = htmlBlock
}
