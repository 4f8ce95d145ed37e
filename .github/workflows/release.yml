# On a version tag: builds the release, publishes the npm packages, and attaches the artifacts to the tag.
name: release
on:
  push: { tags: ["v*"] }
permissions:
  contents: read
jobs:
  full-suite:
    uses: ./.github/workflows/full-suite.yml
    with: { options: --newest-kubernetes }
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: node:20-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      # The checkout belongs to another user, and the rehearsal clones it.
      - run: git config --global --add safe.directory '*'
      # Debian's Go is too old for etcd, Kubernetes and K3s.
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/support/kubernetes/go.mod
          cache-dependency-path: test/support/*/go.sum
      - run: npm test
      - run: npm run test:part -- slow
      - run: node scripts/rehearse-release.mjs
  publish:
    needs: [full-suite, test]
    runs-on: ubuntu-24.04
    environment: npm
    permissions:
      contents: write # the release, with its files
      id-token: write # npm provenance
    # Building the image needs root on Debian, and mounts file systems.
    container:
      image: node:22-bookworm
      options: --privileged
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      # The checkout belongs to another user, and the upgrade tests clone it.
      - run: git config --global --add safe.directory '*'
      # Debian's Go is too old for etcd, Kubernetes and K3s.
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/support/kubernetes/go.mod
          cache-dependency-path: test/support/*/go.sum
      # Installs Kubernetes from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      # Provenance needs a current npm.
      - run: npm install --global npm@11
      - run: npm run release
      - run: tar --create --file "carillon-$GITHUB_REF_NAME.tar" release
      # Provenance requires a `repository` field in each package.
      - run: |
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          if grep -q '"repository"' packages/core/package.json; then export NPM_CONFIG_PROVENANCE=true; fi
          for file in ./release/npm/*.tgz ./release/carillon-*.tgz; do npm publish "$file"; done
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
      - uses: softprops/action-gh-release@v2
        with:
          files: carillon-*.tar
          generate_release_notes: true
