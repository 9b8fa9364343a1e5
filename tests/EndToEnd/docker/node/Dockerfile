# A kind node image that runs each Kubernetes component as a systemd service. engine.sh explains why this image is needed and assembles the
# build context.
ARG ROOT
FROM ${ROOT}
ARG VERSION
COPY kube* etcd /usr/bin/
COPY entrypoint run make-certificates name-records.sh reconcile-loop.sh volumes.sh pause.tar /kind/
COPY node@.service /etc/systemd/system/
COPY containerd.toml /etc/containerd/config.toml
RUN echo "$VERSION" > /kind/version \
    && mkdir -p /kind/manifests /etc/cni/net.d \
    && printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: network, namespace: kube-system}\n' > /kind/manifests/default-cni.yaml \
    && printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: storage, namespace: kube-system}\n' > /kind/manifests/default-storage.yaml \
    && /kind/make-certificates raft-control-plane \
    && systemctl enable containerd \
    && systemctl mask getty.target systemd-logind.service
ENV container=docker
# systemd shuts down cleanly only on this signal.
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/kind/entrypoint"]
