# Builds a replacement for the ipfs/ipfs-cluster image: docker build -t ipfs-cluster .
# See docs/how-to/containers.md for usage.

# BASE can be an Alpine or Debian image. NODE must use the same C library. On Debian, NODE must include a compiler.
ARG BASE=alpine:3.22
ARG NODE=node:24.21.0-alpine

# The JavaScript bundles are platform-independent, so this stage runs on the build platform.
FROM --platform=${BUILDPLATFORM:-linux/amd64} ${NODE} AS programs
WORKDIR /source
COPY . .
ARG TARGETARCH
# Cache mounts keep about 450 MB of build dependencies out of the layers.
RUN --mount=type=cache,target=/root/.npm --mount=type=cache,target=/source/node_modules,sharing=locked \
    npm ci --omit=dev --ignore-scripts --loglevel=error \
    && node --conditions=@ipfs-cluster/source scripts/copy-programs.ts /programs "${TARGETARCH}" \
    && mkdir /addon \
    && cp -r node_modules/classic-level node_modules/napi-macros /addon/

FROM ${NODE} AS runtime
RUN if command -v apk; then apk add --no-cache g++ make python3; fi
WORKDIR /usr/local/lib/ipfs-cluster
# ctl runs on Node here. The compiled executable starts 100 ms faster, but would double the image size.
COPY --from=programs /programs .
RUN strip -o bin/node "$(command -v node)"
# Some platforms, such as Alpine on arm64, have no prebuilt LevelDB addon.
COPY --from=programs /addon /addon/node_modules
COPY deploy/docker/compile-addon.sh /addon/
RUN node --eval 'require("classic-level")' || /addon/compile-addon.sh

FROM ${BASE}
RUN if command -v apk; then \
      apk add --no-cache ca-certificates libstdc++ su-exec tini; \
    else \
      apt-get update \
      && apt-get install -y --no-install-recommends ca-certificates gosu libstdc++6 tini wget \
      && rm -rf /var/lib/apt/lists/* \
      && ln -s /usr/sbin/gosu /sbin/su-exec \
      && ln -s /usr/bin/tini /sbin/tini; \
    fi \
    && echo 'ipfs:x:1000:100:IPFS Cluster:/data/ipfs-cluster:/bin/sh' >> /etc/passwd \
    && mkdir -p /data/ipfs-cluster \
    && chown 1000:100 /data/ipfs-cluster
COPY --from=runtime /usr/local/lib/ipfs-cluster /usr/local/lib/ipfs-cluster
COPY deploy/docker/entrypoint.sh deploy/docker/healthcheck.sh /usr/local/bin/
RUN for program in service ctl follow; do \
      ln -s "../lib/ipfs-cluster/bin/ipfs-cluster-$program" /usr/local/bin/ || exit; \
    done

# `container` lets the peer detect that it runs in a container. See https://systemd.io/CONTAINER_INTERFACE
ENV container=oci \
    IPFS_CLUSTER_PATH=/data/ipfs-cluster \
    IPFS_CLUSTER_CONSENSUS=crdt
EXPOSE 9094 9095 9096
VOLUME /data/ipfs-cluster
HEALTHCHECK --interval=30s --timeout=12s --start-period=60s CMD ["/usr/local/bin/healthcheck.sh"]
ENTRYPOINT ["/sbin/tini", "--", "/usr/local/bin/entrypoint.sh"]
CMD ["daemon"]

ARG VERSION=dev
ARG REVISION=
LABEL org.opencontainers.image.title="IPFS Cluster" \
      org.opencontainers.image.description="Replicate and track pins across IPFS nodes" \
      org.opencontainers.image.licenses="MIT OR Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
