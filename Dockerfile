# One image runs the controller, the agent and HAProxy (see docs/guides/install.md).
#
#   docker build -t haptic .          or          buildah bud --isolation chroot -t haptic .
#
# Docker needs BuildKit. Add --platform if the cluster's architecture differs from this machine's.

# HAProxy 3.0 or newer on a Debian-like system, with `haproxy` on PATH. `aws-lc` selects the stage of that name.
ARG HAPROXY_IMAGE=
# Builds the bundle. Its /usr/local/bin/node becomes the runtime.
ARG NODE_IMAGE=

# The defaults are stages, because Dependabot updates no ARG.
FROM docker.io/library/haproxy:3.4.11 AS default-haproxy
FROM docker.io/haproxytech/haproxy-debian:3.4.11 AS aws-lc
FROM docker.io/library/node:24.24.0-bookworm-slim AS default-runtime

# These come before any --platform, which buildah before 1.40 keeps for later stages.
FROM ${HAPROXY_IMAGE:-default-haproxy} AS base
FROM ${NODE_IMAGE:-default-runtime} AS runtime
RUN node --version | grep '^v24\.' || { echo "NODE_IMAGE must have Node.js 24" >&2; exit 1; }

# The bundle is the same on every architecture, so it needs no emulation.
FROM --platform=$BUILDPLATFORM docker.io/library/node:24.24.0-bookworm-slim AS default-builder
FROM --platform=$BUILDPLATFORM ${NODE_IMAGE:-default-builder} AS packages
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
RUN --mount=type=cache,target=/var/cache/npm npm ci --ignore-scripts --no-progress --cache /var/cache/npm

FROM packages AS build
COPY tsconfig.json ./
COPY tools/bundle.ts tools/bundle-playground.ts tools/precompile.ts tools/
COPY bin/haptic.mjs bin/node-flags.mjs bin/entrypoint.sh bin/
COPY bin/launcher bin/launcher
COPY machines machines
COPY src src
COPY crds crds
COPY charts charts
# `npm run` would use the Node.js that package.json installs for development.
RUN node tools/bundle.ts \
 && mkdir -p /image/bin /image/lib/haptic \
 && cp -R bin charts crds dist package.json /image/lib/haptic/ \
 && rm -f /image/lib/haptic/dist/meta.json \
 && ln -s ../lib/haptic/bin/haptic.mjs /image/bin/haptic \
 && mv /image/lib/haptic/bin/entrypoint.sh /image/bin/haptic-entrypoint \
 && install -D bin/launcher/haproxy /image/libexec/haproxy \
 && install -D bin/launcher/haproxy /image/libexec/net-bind/haproxy \
 && capable=/usr/local/libexec/net-bind \
 && sed -i "1s|/usr/bin|$capable|; s|\"haproxy\"|\"$capable/sbin/haproxy\"|" /image/libexec/net-bind/haproxy \
 && chmod -R a+rX /image

FROM base
USER root
# HAProxy Technologies' image has an API server that HAPTIC does not use, and a link where the pods mount a volume.
RUN rm -f /usr/local/bin/dataplaneapi && if [ -L /etc/haproxy ]; then rm /etc/haproxy; fi
# Copies that can bind ports below 1024 without root. The originals get no file capability, because a container that
# drops it could not start them. The shell and the launcher's perl need it too: without privilege escalation, a program
# keeps a capability only if the one before it had it. HAProxy verifies auth and mirror URLs with ca-certificates.
RUN apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates libcap2-bin libjemalloc2 perl-base \
 && rm -rf /var/lib/apt/lists/* \
 && for name in sh perl sbin/haproxy; do \
      install -D "$(command -v ${name#*/})" /usr/local/libexec/net-bind/$name \
      && setcap cap_net_bind_service=ep /usr/local/libexec/net-bind/$name || exit 1; \
    done
ARG VERSION=0.9.0
ARG REVISION=unknown
ARG CREATED=
LABEL org.opencontainers.image.title="haptic" \
      org.opencontainers.image.description="Template-driven HAProxy ingress and gateway controller for Kubernetes" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.created="${CREATED}"
COPY --from=runtime /usr/local/bin/node /usr/local/bin/
COPY --from=build /image/ /usr/local/
COPY LICENSE /usr/local/lib/haptic/
# The controller's allocator. The file exists only on amd64; elsewhere the launcher keeps glibc's.
ENV HAPTIC_JEMALLOC=/usr/lib/x86_64-linux-gnu/libjemalloc.so.2
RUN /usr/local/libexec/haproxy -v && HAPTIC_EXEC=1 haptic version && HAPTIC_EXEC=1 haptic run --help >/dev/null
# HAPTIC_EXEC: the launcher execs the program instead of spawning it.
# Only /tmp, /dev/shm and /etc/haproxy are written, so the root file system may be read-only.
ENV HAPTIC_EXEC=1 NODE_ENV=production NODE_COMPILE_CACHE=/tmp/haptic-compile-cache
USER 65532:65532
WORKDIR /
# SIGUSR1 stops HAProxy gracefully; SIGTERM would cut its connections. Controller and agent accept both.
STOPSIGNAL SIGUSR1
ENTRYPOINT ["/usr/local/bin/haptic-entrypoint"]
CMD ["help"]
