// The default theme of VitePress, with system fonts.
import './style.css'

export { default } from 'vitepress/theme-without-fonts'
