# Stands in for ipfs/kubo: a Kubo of this machine, set up as that image does.
ARG BASE
FROM ${BASE}
COPY --from=kubo ipfs /usr/local/bin/
ENV IPFS_PATH=/data/ipfs
VOLUME /data/ipfs
ENTRYPOINT ["sh", "-ec", "\
  [ -e $IPFS_PATH/config ] || ipfs init; \
  ipfs config Addresses.API /ip4/0.0.0.0/tcp/5001; \
  exec ipfs daemon"]
