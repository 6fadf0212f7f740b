# Runs one xtask command as root on Debian 12, whose packages and root file systems the tests are built on.
name: xtask

on:
  workflow_call:
    inputs:
      command:
        description: Arguments of `cargo xtask`. A shell interprets them, so pass no untrusted text.
        type: string
        required: true
      minutes:
        description: Timeout. GitHub stops a hosted job after 360.
        type: number
        default: 180
      cargo-cache:
        description: Reuses the compiled dependencies of earlier runs.
        type: boolean
        default: false
      parts-cache:
        description: Reuses the parts of earlier runs that have this cache name.
        type: string
        default: ""
      suite:
        description: Uploads the result of this suite.
        type: string
        default: ""
      artifact:
        description: Uploads target/release/packages under this name.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  xtask:
    runs-on: ${{ vars.E2D_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: rust:1.100.1-bookworm
      # Tests create namespaces and mounts, expect orphans to be reaped, and give each machine a top-level cgroup.
      options: --privileged --init --cgroupns=host
      volumes:
        # Docker's own /dev lacks new loop devices, and limits /dev/shm to 64 MB.
        - /dev:/dev
        # Machines are overlays, whose upper directory cannot be on the container's overlay.
        - /tmp
        # Toolchains of the runner's image, for the first step to delete.
        - /usr/local/lib/android:/unused/android
        - /usr/local/.ghcup:/unused/ghcup
        - /usr/share/dotnet:/unused/dotnet
        - /usr/share/swift:/unused/swift
    env:
      CARGO_INCREMENTAL: "0"
      CARGO_PROFILE_DEV_DEBUG: "false"
      # The checkout belongs to the runner's user, not to root.
      GIT_CONFIG_COUNT: "1"
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      # Some runners start with only 20 GB free.
      - if: runner.environment == 'github-hosted'
        run: find /unused -mindepth 2 -delete && df --human-readable .

      - uses: actions/checkout@v6
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
          persist-credentials: false

      - id: go
        uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false

      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version

      - uses: actions/setup-node@v6
        with:
          node-version: "26"

      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476
        with:
          micromamba-version: 2.9.0-0
          init-shell: none

      - if: inputs.cargo-cache
        uses: actions/cache@v5
        with:
          key: cargo-${{ inputs.suite != '' && 'suites' || 'ci' }}-${{ hashFiles('Cargo.*', 'rust-toolchain.toml') }}
          path: |
            /usr/local/cargo/registry
            target/debug
            ~/.cache/e2d/target-ci

      # xtask rebuilds the parts that are stale, so an older cache is still of use.
      - id: parts
        if: inputs.parts-cache != ''
        uses: actions/cache/restore@v5
        with:
          key: parts-${{ inputs.parts-cache }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('tests/parts/**', 'xtask/src/parts/**', 'deploy/aws/host/**') }}
          restore-keys: parts-${{ inputs.parts-cache }}-
          path: |
            ~/.cache/e2d/parts
            ~/.cache/e2d/tools

      # The image has no /etc/machine-id until systemd is installed.
      - run: cargo xtask parts systemd

      - run: cargo xtask ${{ inputs.command }}
        env:
          # setup-go sets `local`, which fails if a part requires a newer Go.
          GOTOOLCHAIN: auto

      # A key is never overwritten. So a suite, which has only its own parts, saves none, and a failure uses another key.
      - if: ${{ !cancelled() && inputs.parts-cache != '' && inputs.suite == '' && steps.parts.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@v5
        with:
          key: ${{ steps.parts.outputs.cache-primary-key }}${{ job.status != 'success' && format('-{0}', github.run_id) || '' }}
          path: |
            ~/.cache/e2d/parts
            ~/.cache/e2d/tools

      - if: ${{ !cancelled() && inputs.suite != '' }}
        uses: actions/upload-artifact@v7
        with:
          name: results-${{ inputs.suite }}
          path: tests/results/${{ inputs.suite }}.json
          overwrite: true
          retention-days: 14

      - if: inputs.artifact != ''
        uses: actions/upload-artifact@v7
        with:
          name: ${{ inputs.artifact }}
          path: target/release/packages
          if-no-files-found: error
          compression-level: 0
          overwrite: true
          retention-days: 14
