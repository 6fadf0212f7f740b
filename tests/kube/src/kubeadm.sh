#!/bin/sh
# Usage: kubeadm.sh NUMBER controllers|workers
# Makes the machine at 10.77.0.NUMBER a node. The first runs `kubeadm init`, and the others join as controllers or workers.
# Only a cluster with workers has CoreDNS, kube-proxy, and routes between the Pods of its three nodes.
set -eu
number=$1
others=$2
version=$(kubeadm version --output short)
token=abcdef.0123456789abcdef
certificate_key=$(printf %064d 1)

echo 1 >/proc/sys/net/ipv4/ip_forward
echo "10.77.0.$number n$number" >>/etc/hosts

# Nothing listens there, so a lookup outside the cluster fails at once.
echo "nameserver 10.77.0.$number" >/etc/upstream-resolv.conf

if [ "$others" = workers ]; then
    lacks_addons=false
    cat >/etc/cni/net.d/10-pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp",
    "ipam": {"type": "host-local", "subnet": "10.88.$number.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
    for other in 1 2 3; do
        [ $other = "$number" ] || ip route add 10.88.$other.0/24 via 10.77.0.$other
    done
    ctr --namespace k8s.io images tag localhost/kube-proxy:test "localhost/kube-proxy:$version"
else
    lacks_addons=true
fi

mkdir -p /etc/containerd /etc/kubernetes/encryption
cat >/etc/containerd/config.toml <<END
version = 3
[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "registry.k8s.io/pause:3.10"
[plugins."io.containerd.cri.v1.runtime"]
restrict_oom_score_adj = true
[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true
END
systemctl restart containerd

for archive in /root/*.oci.tar; do
    ctr --namespace k8s.io images import "$archive"
done
components='etcd kube-apiserver kube-controller-manager kube-scheduler'
control_plane="{certificateKey: \"$certificate_key\"}"
if [ "$others" = workers ] && [ "$number" != 1 ]; then
    components=
    control_plane=null
fi
for name in $components; do
    sh /root/image.sh "$name" <"/usr/bin/$name"
    ctr --namespace k8s.io images tag "localhost/$name:test" "localhost/$name:$version"
done

# What the kubelet and kubeadm packages install.
cat >/etc/systemd/system/kubelet.service <<'END'
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
    --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=10
END
systemctl daemon-reload

cat >/etc/kubernetes/encryption/config.yaml <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - aescbc: {keys: [{name: key1, secret: "$(printf %032d 1 | base64)"}]}
      - identity: {}
END

# The machine has neither the kernel's configuration nor its modules to verify.
node="{name: n$number, imagePullPolicy: Never, ignorePreflightErrors: [SystemVerification]}"

if [ "$number" != 1 ]; then
    cat >/root/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
nodeRegistration: $node
controlPlane: $control_plane
discovery:
  bootstrapToken: {apiServerEndpoint: "10.77.0.1:6443", token: $token, unsafeSkipCAVerification: true}
END
    exec kubeadm join --config /root/kubeadm.yaml
fi

cat >/root/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: $node
bootstrapTokens: [{token: $token}]
certificateKey: "$certificate_key"
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $version
imageRepository: localhost
controlPlaneEndpoint: 10.77.0.1:6443
dns: {disabled: $lacks_addons, imageTag: test}
proxy: {disabled: $lacks_addons}
etcd:
  local:
    imageTag: test
    extraArgs: [{name: unsafe-no-fsync, value: "true"}]
apiServer:
  extraArgs: [{name: encryption-provider-config, value: /etc/kubernetes/encryption/config.yaml}]
  extraVolumes: [{name: encryption, hostPath: /etc/kubernetes/encryption, mountPath: /etc/kubernetes/encryption}]
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
resolvConf: /etc/upstream-resolv.conf
# By default, a changed Secret takes up to 90 seconds to reach a Pod.
syncFrequency: 10s
---
# These limits belong to the host, so kube-proxy must leave them alone.
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
END
exec kubeadm init --config /root/kubeadm.yaml --upload-certs
