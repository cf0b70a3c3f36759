# A pod with the volumes of raftd-0, in which "raftd restore" fills the data directory before the
# StatefulSet starts; raftd-containers(7) lists the commands. The claims are as in kubernetes.yaml,
# whose StatefulSet adopts them by name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-raftd-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups-raftd-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 20Gi}
---
apiVersion: v1
kind: Pod
metadata:
  name: raftd-restore
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 4001
    runAsGroup: 4001
    fsGroup: 4001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: raftd
      image: raftd:0.9.0
      # The image has no sleep command. An empty server on loopback keeps the pod running.
      env:
        - {name: RAFTD_DATADIR, value: /idle}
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
