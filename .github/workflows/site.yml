# Publishes the documentation site on GitHub Pages, for a release or on demand.
name: site
on:
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  publish:
    runs-on: ubuntu-24.04
    environment: github-pages
    permissions:
      contents: read
      pages: write
      id-token: write # proves the origin of the deployment
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/configure-pages@v6
        id: pages
      - run: npm run docs -- --base "$BASE/" --repository "$GITHUB_REPOSITORY"
        env:
          BASE: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with: { path: site/dist }
      - uses: actions/deploy-pages@v5
