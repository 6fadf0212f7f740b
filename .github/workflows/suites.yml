# Runs every test suite in a job of its own, and uploads the results that `cargo xtask release` requires.
name: Suites

on:
  workflow_call:
    inputs:
      resume:
        description: Skips the suites whose result in tests/results still counts.
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  # Builds the parts once for all suites. That takes hours without a cache.
  parts:
    uses: ./.github/workflows/xtask.yml
    with:
      command: parts
      parts-cache: all
      minutes: 360

  suite:
    needs: parts
    # If a part has failed, the suites that do not need it still run.
    if: ${{ !cancelled() }}
    strategy:
      fail-fast: false
      matrix:
        suite:
          - unit
          - process
          - etcd
          - cloud
          - agent
          - pods
          - stores
          - kube
          - undo
          - packages
          - provision
          - lifecycle
          - restore
          - serving
          - access
          - scale
          - rotation
          - services
          - addons
          - verify
          - recovery
          - kernel
          - platforms
    uses: ./.github/workflows/xtask.yml
    with:
      command: test --suite ${{ matrix.suite }} ${{ inputs.resume && '--resume' || '' }}
      parts-cache: all
      cargo-cache: true
      suite: ${{ matrix.suite }}
      minutes: 300
