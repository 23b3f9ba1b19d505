name: Toolchains
description: Installs the Python, Java and Maven that .ci/run needs on Linux.

runs:
  using: composite
  steps:
    - uses: actions/setup-python@v6
      with:
        python-version: '3.15'
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    - name: Install Maven
      shell: bash
      env:
        VERSION: 3.10.3
      run: |
        curl --fail --silent --show-error --retry 5 \
          "https://archive.apache.org/dist/maven/maven-3/$VERSION/binaries/apache-maven-$VERSION-bin.tar.gz" |
          tar --extract --gzip --directory "$RUNNER_TEMP"
        echo "$RUNNER_TEMP/apache-maven-$VERSION/bin" >> "$GITHUB_PATH"
