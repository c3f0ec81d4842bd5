#!/bin/sh
# Compiles classic-level for this image's Node. The Dockerfile runs this script if no prebuilt addon loads.
set -e
cd /addon/node_modules/classic-level
# --nodedir makes node-gyp use the image's header files instead of downloading them.
node /usr/local/lib/node_modules/npm/node_modules/node-gyp/bin/node-gyp.js rebuild --nodedir=/usr/local
mkdir -p /usr/local/lib/ipfs-cluster/node_modules/classic-level/build/Release
cp build/Release/classic_level.node /usr/local/lib/ipfs-cluster/node_modules/classic-level/build/Release/
