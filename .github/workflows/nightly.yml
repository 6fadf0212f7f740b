name: Nightly

on:
  schedule:
    - cron: 17 2 * * *
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # No cache: these parts would evict CI's from the repository's 10 GB.
  all-tests:
    uses: ./.github/workflows/xtask.yml
    with:
      command: test --all
      minutes: 360

  # Packages both architectures as a release does, so that a tag is not the first to try.
  platforms:
    uses: ./.github/workflows/xtask.yml
    with:
      command: platforms
      minutes: 300

  simulator:
    strategy:
      fail-fast: false
      matrix:
        scenario: ["", --scenario Upgrade, --scenario Resize]
    uses: ./.github/workflows/xtask.yml
    with:
      # Each run tries new seeds.
      command: sim --from ${{ github.run_number }}0000 --seeds 10000 ${{ matrix.scenario }}

  advisories:
    uses: ./.github/workflows/xtask.yml
    with:
      command: advisories
      minutes: 30
