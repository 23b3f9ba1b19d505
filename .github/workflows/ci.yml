name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 75 # .ci/run takes about 30 minutes on two 2 GHz cores, without downloads
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: ./.github/actions/toolchains
      - run: .ci/run
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: pages
          path: logs/pages/
          if-no-files-found: ignore

  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-26, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - name: Install and build
        id: build
        run: npm ci # its prepare script runs the build
      - name: Unit tests
        run: npm test
        env:
          FULL_TESTS: 1
        timeout-minutes: 60
      - name: Smoke test
        if: ${{ !cancelled() && steps.build.outcome == 'success' }}
        run: npx tsx test/e2e/platforms/main.ts node
