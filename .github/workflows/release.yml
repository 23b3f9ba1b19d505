name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  verify:
    uses: ./.github/workflows/weekly.yml # npm run verify -- --short

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26 # the platform files carry this version
          check-latest: true
      - uses: ./.github/actions/toolchains
      - run: npm ci
      - name: Check the tag
        run: |
          version=$(node -p "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
      - run: .ci/run
      - name: Build the files of every platform
        run: |
          node=$(node --version)
          downloads="$RUNNER_TEMP/node"
          download() {
            curl --fail --silent --show-error --retry 5 --create-dirs \
              --output "$downloads/$1" "https://nodejs.org/dist/$node/$1"
          }
          download SHASUMS256.txt
          for target in {win32,darwin,linux}-{arm64,x64}; do
            name="node-$node-${target/win32/win}"
            case $target in
              win32-*) archive=$name.zip binary=node.exe unpack=(unzip -q) ;;
              *) archive=$name.tar.gz binary=bin/node unpack=(tar -xf) ;;
            esac
            download "$archive"
            (
              cd "$downloads"
              grep " $archive\$" SHASUMS256.txt | sha256sum --check
              "${unpack[@]}" "$archive"
            )
            npm run release -- --target "$target" --node "$downloads/$name/$binary"
          done
      - name: Install the portable and the Linux files, and run a test with each
        run: npx tsx test/e2e/release-files/main.ts release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release/
          if-no-files-found: error

  attach:
    # Only this job can write to the repository, and it runs none of the repository's code.
    needs: [verify, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          changes="$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md"
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag \
            --title "Samsa ${GITHUB_REF_NAME#v}" --notes "See the [changelog]($changes)."
