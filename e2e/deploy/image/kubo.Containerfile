# Stands in for ipfs/kubo: a Kubo of this machine, set up as that image does.
ARG BASE
FROM ${BASE}
COPY --from=kubo ipfs /usr/local/bin/
ENV IPFS_PATH=/data/ipfs
VOLUME /data/ipfs
RUN mkdir /container-init.d && printf '%s\n' '#!/bin/sh -e' \
  '[ -e $IPFS_PATH/config ] || ipfs init' \
  'ipfs config Addresses.API /ip4/0.0.0.0/tcp/5001' \
  'for script in $(find /container-init.d -name "*.sh"); do . "$script"; done' \
  'exec ipfs "$@"' > /usr/local/bin/start_ipfs && chmod +x /usr/local/bin/start_ipfs
ENTRYPOINT ["start_ipfs"]
CMD ["daemon"]
