name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  tag:
    uses: ./.github/workflows/xtask.yml
    with:
      command: release "$GITHUB_REF_NAME" --notes
      minutes: 30

  ci:
    needs: tag
    uses: ./.github/workflows/xtask.yml
    with:
      command: ci
      cargo-cache: true
      parts-cache: ci

  # The nightly run commits no results. If it has not succeeded, a recorded pass may be outdated, so every suite runs.
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      actions: read
    outputs:
      conclusion: ${{ steps.latest.outputs.conclusion }}
    steps:
      - id: latest
        run: |
          conclusion=$(gh run list --workflow nightly.yml --status completed --limit 1 --json conclusion --jq '.[].conclusion')
          echo "conclusion=$conclusion" >>"$GITHUB_OUTPUT"
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  suites:
    needs: [tag, nightly]
    uses: ./.github/workflows/suites.yml
    with:
      resume: ${{ needs.nightly.outputs.conclusion == 'success' }}

  # No cache, so that the artifacts contain nothing from other runs.
  package:
    needs: tag
    strategy:
      fail-fast: false
      matrix:
        arch: [amd64, arm64]
    uses: ./.github/workflows/xtask.yml
    with:
      command: package --arch ${{ matrix.arch }}
      artifact: ${{ matrix.arch }}

  # Only this job can write. It uses the runner's own rustup, gh and skopeo, and compiles only xtask.
  publish:
    needs: [ci, suites, package]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
      # Sigstore signs the attestation for this workflow's identity.
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false

      - uses: actions/download-artifact@v8
        with:
          pattern: "{amd64,arm64}"
          path: target/artifacts

      - uses: actions/download-artifact@v8
        with:
          pattern: results-*
          merge-multiple: true
          path: tests/results

      # Compiles xtask before the token is in the environment.
      - run: cargo xtask parts gh skopeo

      - run: >-
          cargo xtask release "$GITHUB_REF_NAME"
          --packages target/artifacts/amd64 --packages target/artifacts/arm64
          --repository "$GITHUB_REPOSITORY"
          --registry "ghcr.io/$GITHUB_REPOSITORY_OWNER" --registry-user "$GITHUB_ACTOR"
          --subjects target/subjects.txt
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY_PASSWORD: ${{ github.token }}

      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: target/subjects.txt
