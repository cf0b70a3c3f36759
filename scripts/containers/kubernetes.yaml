# Three members with TLS, a cluster secret and users, in any namespace. They need the Secrets
# raftd and raftd-admin; raftd-containers(7) lists the commands.
# make-manifests.sh generates this file from the chart.
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "raftd"
  labels:
    app.kubernetes.io/name: raftd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: raftd}
---
# The Service for clients, which routes to the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: "raftd"
  labels:
    app.kubernetes.io/name: raftd
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: raftd}
  ports:
    - {name: client, port: 4001}
---
# A DNS name for each member. Members must find each other by these names before they become ready.
apiVersion: v1
kind: Service
metadata:
  name: "raftd-members"
  labels:
    app.kubernetes.io/name: raftd
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: raftd}
  ports:
    - {name: client, port: 4001}
    - {name: peer, port: 14001}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "raftd"
  labels:
    app.kubernetes.io/name: raftd
spec:
  serviceName: raftd-members
  replicas: 3 # RAFTD_CLUSTER lists all replicas
  # A single pod never becomes ready, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: raftd}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: raftd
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
      # Anti-affinity is only preferred, so that the members also run on a single node.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: raftd}
      containers:
        - name: raftd
          image: raftd:0.10.0
          env:
            - name: RAFTD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: DOMAIN, value: "raftd-members.$(NAMESPACE).svc"}
            - {name: RAFTD_HOST, value: "$(RAFTD_NAME).$(DOMAIN)"}
            - name: RAFTD_CLUSTER
              value: https://raftd-0.$(DOMAIN),raftd-1.$(DOMAIN),raftd-2.$(DOMAIN)
            - {name: RAFTD_JOIN_TIMEOUT, value: "10m"}
            - {name: RAFTD_REJOIN, value: "1"}
            - {name: RAFTD_SECRET, value: /etc/raftd/secret}
            - {name: RAFTD_USERS, value: /etc/raftd/users}
            - {name: RAFTD_TLS_CERT, value: /etc/raftd/cert.pem}
            - {name: RAFTD_TLS_CA, value: /etc/raftd/ca.pem}
            - {name: RAFTD_TLS_CLIENT_CA, value: /etc/raftd/ca.pem}
            - {name: RAFTD_BACKUP_DIR, value: /var/backups/raftd}
            # For kubectl exec raftd-0 -- raftctl status
            - {name: RAFTCTL_SERVERS, value: "$(RAFTD_CLUSTER)"}
            - {name: RAFTCTL_CA, value: /etc/raftctl/ca.pem}
            - {name: RAFTCTL_CERT, value: /etc/raftctl/cert.pem}
          ports:
            - {name: client, containerPort: 4001}
            - {name: peer, containerPort: 14001}
          startupProbe:
            httpGet: {path: /livez, port: client, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          # Not /readyz: a restart does not help a member that lacks a majority.
          livenessProbe:
            httpGet: {path: /livez, port: client, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: client, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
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
            - {name: backups, mountPath: /var/backups/raftd}
            - {name: member, mountPath: /etc/raftd, readOnly: true}
            - {name: admin, mountPath: /etc/raftctl, readOnly: true}
      # raftd rejects a world-readable secret or key. 288 is mode 0440.
      volumes:
        - {name: member, secret: {secretName: raftd, defaultMode: 288}}
        - {name: admin, secret: {secretName: raftd-admin, defaultMode: 288}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
    # Up to 35 backups, each nearly as large as the store. Older backups are deleted if it fills up.
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
