# Stands in for the official Node image where no registry of images can be reached; scripts/lib/test-images.ts builds it.
ARG BASE
FROM ${BASE}
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1
COPY --from=node bin /usr/local/bin
COPY --from=npm . /usr/local/lib/node_modules/npm
RUN ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm
# Such a network may have a package registry with a certificate of its own.
COPY --from=certificates ca-certificates.crt /usr/local/share/
ENV NODE_EXTRA_CA_CERTS=/usr/local/share/ca-certificates.crt
