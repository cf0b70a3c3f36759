# A pod with the volumes of raftd-0, in which "raftd restore" fills the data directory before the
# StatefulSet starts; raftd-containers(7) lists the commands. The claims are as in kubernetes.yaml,
# whose StatefulSet adopts them by name.
# make-manifests.sh generates this file from the chart.
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "data-raftd-0"
  labels:
    app.kubernetes.io/name: raftd
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "backups-raftd-0"
  labels:
    app.kubernetes.io/name: raftd
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 20Gi}
---
apiVersion: v1
kind: Pod
metadata:
  name: "raftd-restore"
  labels:
    app.kubernetes.io/name: raftd-restore
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 4001
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 4001
    runAsNonRoot: true
    runAsUser: 4001
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: raftd
      image: raftd:0.10.0
      # The image has no sleep command. An empty server on loopback keeps the pod running.
      env:
        - {name: RAFTD_DATADIR, value: /idle}
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/raftd}
        - {name: backups, mountPath: /var/backups/raftd, readOnly: true}
        - {name: idle, mountPath: /idle}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-raftd-0}}
    - {name: backups, persistentVolumeClaim: {claimName: backups-raftd-0}}
    - {name: idle, emptyDir: {}}
