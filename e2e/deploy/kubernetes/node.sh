#!/bin/bash
# A single-node Kubernetes cluster that runs real pods, without a container engine or an image registry.
#   node.sh TOOLS WORK
# TOOLS is the directory of the `kubernetes` prerequisite. WORK has the programs and bin/node in programs/, and receives
# the kubeconfig and the logs. The cluster ends when standard input closes. It has no kube-proxy and enforces no limits.
set -eu
[ $$ = 1 ] || exec unshare --net --mount --uts --ipc --pid --fork --mount-proc --kill-child bash "$0" "$@"
tools=$1 work=$2 project=$(realpath "$(dirname "$0")/../../..")
cd "$work"
export PATH=$tools/k8s/bin:$tools/root/usr/bin:$tools/root/usr/sbin:$tools/root/bin:$PATH KUBECONFIG=$work/kubeconfig HOME=$work
retry() { for _ in $(seq 180); do "$@" > /dev/null 2>&1 && return; sleep 1; done; echo "timed out: $*" >&2; return 1; }

# Isolation. The kubelet would create cgroups and change three sysctls of the host: it sees read-only copies.
hostname k1
ip link set lo up
ip link add kbr type bridge; ip addr add 10.244.0.1/24 dev kbr; ip link set kbr up
mkdir lib; mount --bind lib /var/lib
for dir in /run /var/log /opt; do mount -t tmpfs tmpfs $dir; done
mount --make-rshared /
for dir in $(awk '$3 ~ /^cgroup/ {print $2}' /proc/mounts); do mount -o remount,bind,ro "$dir"; done
for dir in /proc/sys/vm /proc/sys/kernel; do mount --bind $dir $dir; mount -o remount,bind,ro $dir; done
for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
  file=$(mktemp -p /run); echo "${setting#*=}" > "$file"; mount --bind "$file" "/proc/sys/${setting%=*}"
done

# Control plane
openssl genrsa -out sa.key 2048 2> /dev/null
token=$(openssl rand -hex 16); echo "$token,admin,1,system:masters" > tokens.csv
{ kubectl config set-cluster c --server=https://127.0.0.1:6443 --insecure-skip-tls-verify
  kubectl config set-credentials u --token="$token"
  kubectl config set-context c --cluster=c --user=u; kubectl config use-context c; } > /dev/null
etcd --data-dir /run/etcd &> etcd.log &
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=certs --advertise-address=10.244.0.1 \
  --token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/24 \
  --service-account-issuer=https://k1 --service-account-key-file=sa.key --service-account-signing-key-file=sa.key \
  --kubelet-preferred-address-types=InternalIP &> apiserver.log &
retry kubectl get --raw /readyz
kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0 \
  --service-account-private-key-file=sa.key --node-monitor-grace-period=10m &> controller.log &
kube-scheduler --kubeconfig=kubeconfig --leader-elect=false --secure-port=0 &> scheduler.log &

# Container runtime. --rootless makes runc ignore the read-only cgroups.
printf '#!/bin/sh\nexec %s --rootless=true "$@"\n' "$tools/root/usr/sbin/runc" > runc; chmod +x runc
mkdir cni
echo '{"cniVersion":"0.4.0","name":"pods","plugins":[{"type":"bridge","bridge":"kbr",
  "ipam":{"type":"host-local","subnet":"10.244.0.0/24","gateway":"10.244.0.1"}}]}' > cni/pods.conflist
cat > containerd.toml << END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true
disable_cgroup = true
disable_apparmor = true
cni = { bin_dir = "$tools/root/usr/lib/cni", conf_dir = "$work/cni" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { BinaryName = "$work/runc" }
END
containerd -c containerd.toml &> containerd.log &
retry ctr version

# Images: BusyBox, Node with its libraries, the programs and the real entrypoint.
import_image() { # NAME CONFIG; the root file system is the directory NAME
  tar -C "$1" -cf layer.tar .
  jq -n --argjson config "$2" --arg id "sha256:$(sha256sum < layer.tar | cut -c1-64)" \
    '{architecture: "amd64", os: "linux", $config, rootfs: {type: "layers", diff_ids: [$id]}}' > config.json
  jq -n --arg tag "localhost/$1:test" '[{Config: "config.json", RepoTags: [$tag], Layers: ["layer.tar"]}]' > manifest.json
  tar -cf image.tar config.json layer.tar manifest.json; ctr -n k8s.io images import image.tar > /dev/null
}
root=$work/ipfs-cluster
mkdir -p pause "$root"/{bin,sbin,etc,tmp,usr/local/bin,usr/local/lib,data/ipfs-cluster}
cp "$(command -v busybox)" pause/; cp pause/busybox "$root/bin/"; cp "$tools/root/usr/bin/tini-static" "$root/sbin/tini"
for applet in $(pause/busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$applet"; done
find programs \( -name node -o -name '*.node' \) ! -name '*musl*' -type f -exec ldd {} + |
  grep -oP '\s\K/\S+' | sort -u | xargs cp -L --parents -t "$root"
mv programs "$root/usr/local/lib/ipfs-cluster"
cp "$project/deploy/docker/entrypoint.sh" "$root/usr/local/bin/"
ln -s ../lib/ipfs-cluster/bin/ipfs-cluster-{service,ctl,follow} "$root/usr/local/bin/"
echo 'ipfs:x:1000:100::/data/ipfs-cluster:/bin/sh' > "$root/etc/passwd"
import_image pause '{"Entrypoint":["/busybox","sleep","2147483647"]}'
import_image ipfs-cluster '{"Entrypoint":["/sbin/tini","--","/usr/local/bin/entrypoint.sh"],"Cmd":["daemon"],
  "Env":["PATH=/usr/local/bin:/bin","container=oci","IPFS_CLUSTER_PATH=/data/ipfs-cluster","IPFS_CLUSTER_CONSENSUS=crdt"]}'

# Node and volumes
cat > kubelet.yaml << END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
evictionHard: { memory.available: 10Mi }
imageGCHighThresholdPercent: 100
featureGates: { KubeletInUserNamespace: true }
clusterDNS: [10.244.0.1]
clusterDomain: cluster.local
resolvConf: ''
volumePluginDir: $work/plugins
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
END
kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip 10.244.0.1 &> kubelet.log &
for i in $(seq 12); do
  mkdir -p "volumes/$i"
  jq -n --arg name "pv$i" --arg path "$work/volumes/$i" '{apiVersion: "v1", kind: "PersistentVolume", metadata: {$name},
    spec: {capacity: {storage: "100Gi"}, accessModes: ["ReadWriteOnce"], local: {$path}, nodeAffinity: {required:
    {nodeSelectorTerms: [{matchExpressions: [{key: "kubernetes.io/hostname", operator: "Exists"}]}]}}}}'
done | kubectl apply -f - > /dev/null

# DNS: names of Services and pods, from the EndpointSlices.
: > /run/hosts
dnsmasq -k -u root --no-resolv --no-hosts --addn-hosts=/run/hosts \
  --local=/cluster.local/ --listen-address=10.244.0.1 --bind-interfaces --pid-file= &
dnsmasq=$!
while true; do
  kubectl get endpointslices -A -o json | jq -r '.items[]
    | "\(.metadata.labels["kubernetes.io/service-name"]).\(.metadata.namespace).svc.cluster.local" as $service
    | .endpoints[]? | select(.conditions.ready)
    | "\(.addresses[0]) \($service)" + (if .hostname then " \(.hostname).\($service)" else "" end)' > /run/hosts.new &&
    mv /run/hosts.new /run/hosts
  kill -HUP $dnsmasq; sleep 3
done &

retry kubectl wait --for=condition=Ready node/k1
retry kubectl get serviceaccount default
echo "Kubernetes is ready after $SECONDS s"
cat > /dev/null
