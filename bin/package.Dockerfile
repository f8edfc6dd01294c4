# The image that `haptic container` builds from an installed npm package, which has the bundle but no sources.
ARG HAPROXY_IMAGE=docker.io/library/haproxy:3.4
ARG NODE_IMAGE=docker.io/library/node:24-bookworm-slim

FROM ${NODE_IMAGE} AS node
FROM ${HAPROXY_IMAGE}
COPY --from=node /usr/local/bin/node /usr/local/bin/node
COPY package.json /usr/local/lib/haptic/
COPY bin /usr/local/lib/haptic/bin
COPY charts /usr/local/lib/haptic/charts
COPY crds /usr/local/lib/haptic/crds
COPY dist /usr/local/lib/haptic/dist
STOPSIGNAL SIGTERM
ENTRYPOINT ["node", "/usr/local/lib/haptic/bin/haptic.mjs"]
