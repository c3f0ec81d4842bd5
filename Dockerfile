# Builds a replacement for the ipfs/ipfs-cluster image: docker build -t ipfs-cluster .
# See docs/how-to/containers.md for usage.

# The image gets the same Node and native addons as the release archives. NODE only builds the programs.
ARG BASE=debian:bookworm-slim
ARG NODE=node:26.15.1-bookworm-slim

# Nothing is compiled for the target platform, so this stage runs on the build platform.
FROM --platform=${BUILDPLATFORM:-linux/amd64} ${NODE} AS programs
WORKDIR /source
COPY . .
ARG TARGETARCH
# Cache mounts keep about 450 MB of build dependencies out of the layers.
RUN --mount=type=cache,target=/root/.npm --mount=type=cache,target=/source/node_modules,sharing=locked \
    npm ci --omit=dev --ignore-scripts --loglevel=error \
    && node --conditions=@ipfs-cluster/source scripts/copy-programs.ts /programs "${TARGETARCH}"

FROM ${BASE}
RUN apt-get update \
    && apt-get install -y --no-install-recommends acl ca-certificates gosu libatomic1 libstdc++6 tini wget \
    && rm -rf /var/lib/apt/lists/* \
    && ln -s /usr/sbin/gosu /sbin/su-exec \
    && ln -s /usr/bin/tini /sbin/tini \
    && echo 'ipfs:x:1000:100:IPFS Cluster:/data/ipfs-cluster:/bin/sh' >> /etc/passwd \
    && mkdir -p /data/ipfs-cluster \
    && chown 1000:100 /data/ipfs-cluster
# ctl runs on Node here. The compiled executable starts 100 ms faster, but would double the image size.
COPY --from=programs /programs /usr/local/lib/ipfs-cluster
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
