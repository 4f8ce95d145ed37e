# On a version tag: tests and builds the release, and publishes it. After a failure, rerun the failed jobs: what is
# already published is skipped. npm's trusted publishers name this file and the environment `npm`.
name: release
on:
  push: { tags: ["v*"] }
permissions:
  contents: read
jobs:
  full-suite:
    uses: ./.github/workflows/full-suite.yml
    with: { options: --newest-kubernetes }
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # Building the image needs root on Debian, and mounts file systems.
    container:
      image: node:20-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      # The checkout belongs to another user, and the upgrade tests clone it.
      - run: git config --global --add safe.directory '*'
      # Debian's Go is too old for etcd, Kubernetes and K3s.
      - uses: actions/setup-go@v7
        with:
          go-version-file: test/support/kubernetes/go.mod
          cache-dependency-path: test/support/*/go.sum
      # Installs Kubernetes from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with: { init-shell: none }
      - run: npm test
      - run: npm run release -- --repository "$GITHUB_REPOSITORY"
      # An artifact would lose hidden files.
      - run: tar --create --file release.tar release
      - uses: actions/upload-artifact@v7
        with: { name: release, path: release.tar, compression-level: 0, overwrite: true }
  # This job has the credentials, so it runs none of the project's dependencies. The runner has skopeo, helm and gh.
  publish:
    needs: [full-suite, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: write # the release, with its downloads
      packages: write # the image and the chart
      id-token: write # npm's trusted publishing
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      # Trusted publishing needs npm 11.5.1, which comes with this Node.js.
      - uses: actions/setup-node@v7
        with: { node-version: 24, package-manager-cache: false }
      - uses: actions/download-artifact@v8
        with: { name: release }
      - run: tar --extract --file release.tar
      - run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          node scripts/publish.mjs
        env:
          GH_TOKEN: ${{ github.token }}
  # The site installs this version, so it follows the publication. A prerelease must not replace the site of a release.
  site:
    needs: publish
    if: ${{ !contains(github.ref_name, '-') }}
    uses: ./.github/workflows/site.yml
    permissions:
      contents: read
      pages: write
      id-token: write
