# Runs npm run check on Linux, and the quick and portable tests on Windows and macOS.
# The full checks are in .ci/run, which needs root on Debian.
name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - if: runner.os != 'Linux'
        run: npm test
      - if: runner.os != 'Linux'
        run: npx vitest run --project "long*" --project "slow*" # only the portable files
      - if: runner.os == 'Linux'
        run: npm run check # includes the tests of npm test
