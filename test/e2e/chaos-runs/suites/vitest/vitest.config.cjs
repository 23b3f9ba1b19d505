module.exports = {
  test: {
    globals: true,
    testTimeout: 60_000,
    reporters: ['default', ['json', { outputFile: 'reporter.out' }]],
  },
}
