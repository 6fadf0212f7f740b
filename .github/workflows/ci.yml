name: CI

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    # A branch of this repository is already tested when it is pushed.
    if: github.event_name == 'push' || github.event.pull_request.head.repo.full_name != github.repository
    uses: ./.github/workflows/xtask.yml
    with:
      command: ci
      cargo-cache: true
      parts-cache: ci
