FROM node:26-bookworm-slim AS build
WORKDIR /app
COPY package.json carillon.tgz ./
RUN npm install
COPY tsconfig.json controller.ts reconciler.ts ./
RUN npm run build && npm prune --omit=dev

FROM node:26-bookworm-slim
COPY --from=build /app /app
ENTRYPOINT ["node", "/app/dist/controller.js"]
