module.exports = class {
  onRunComplete() {
    require('node:fs').writeFileSync('reporter.out', '')
  }
}
