# The chart's settings. raftd-containers(7) describes the procedures that use them.

# For "condition: raftd.enabled" in a chart that depends on this one. A default would override tags.
# enabled: true

# The name of the Service and the StatefulSet, and the prefix of all other names. The default is
# RELEASE-raftd, or RELEASE if that contains "raftd". Another name means another cluster.
fullnameOverride: ""
# Further labels for all objects and pods.
commonLabels: {}

image:
  repository: raftd
  tag: "" # by default the chart's appVersion; TAG@DIGEST pins the image
  pullPolicy: ""
  pullSecrets: [] # names of Secrets

# The number of members: 1, 3, 5 or 7.
replicas: 3
# The pods that "raftctl members remove" has removed. The chart drops no other pod.
removedMembers: []

credentials:
  # chart         Create the Secrets that are missing, and never change or delete them.
  # existing      Use Secrets with the files from "raftctl init".
  # cert-manager  Use Secrets with tls.crt and tls.key for the certificates.
  source: chart
  # The keys secret, users and ca.pem; except with cert-manager, also cert.pem. By default NAME.
  memberSecret: ""
  # The certificate of the user admin. By default NAME-admin.
  adminSecret: ""
  # With cert-manager, the members' certificate. By default NAME-tls.
  tlsSecret: ""
  # For the certificate that the chart creates: the cluster's DNS domain, and further DNS names or
  # IP addresses. Neither can change after the installation.
  clusterDomain: cluster.local
  hosts: []
  # Create the Secrets although Helm cannot look for existing ones, as in "helm template". Each run
  # then prints new credentials, so never set this for Argo CD.
  offline: false

# The Service for clients.
service:
  # ClusterIP, NodePort or LoadBalancer. The last two make options.forward true by default, and the
  # members' certificate needs the external name.
  type: ClusterIP
  annotations: {}

# For the members and the archiver. raftd itself does not use the Kubernetes API.
serviceAccount:
  create: false
  name: "" # by default NAME if it is created, and otherwise the namespace's default account
  annotations: {}
  automount: false # whether containers get the account's token

# Limits the connections to the members, which always accept each other and the archiver.
# Both lists have the form of "from" in a NetworkPolicy.
networkPolicy:
  enabled: false
  clients: [{podSelector: {}}] # port 4001; by default all pods in this namespace
  scrapers: [{namespaceSelector: {}}] # port 4002 of monitoring.serviceMonitor; by default all pods

# Kubernetes does not allow changes to these settings of an existing StatefulSet.
volumes:
  data:
    size: 10Gi
    storageClass: ""
  backups:
    size: 20Gi
    storageClass: ""

# Further options of raftd(8), without the dash, such as {max-db-size: 8GiB, forward: true}.
# A misspelt name causes only a warning in the members' logs.
options: {}

resources:
  requests: {cpu: 100m, memory: 256Mi}

# Additions to the members' pods, in Kubernetes's syntax. The first three are for raftd's container.
extraEnv: []
extraEnvFrom: []
extraVolumeMounts: []
extraVolumes: []
extraContainers: []
initContainers: []

# The members' placement. Without an affinity, they prefer different nodes.
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""

podAnnotations: {}
podLabels: {}
# For all pods. Where the platform assigns the IDs, set the three numbers to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 4001
  runAsGroup: 4001
  fsGroup: 4001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# For the Prometheus Operator.
monitoring:
  # This also serves the metrics on port 4002, without TLS or authentication.
  serviceMonitor: false
  # The alert rules cover all releases, so one release per Prometheus is enough.
  rules: false
  interval: 15s
  # The labels by which Prometheus selects both objects.
  labels: {}

# A pod that runs "raftctl archive".
archiver:
  enabled: false
  keep: 30d
  every: 1m
  volume:
    size: 20Gi
    storageClass: ""
  upload:
    # An rclone remote, such as s3:backups/raftd. Without it, nothing is uploaded.
    remote: ""
    # The keys recipients and rclone.conf. By default NAME-offsite.
    secret: ""
    # The tag of the Containerfile's target "offsite". By default the members' tag with -offsite.
    imageTag: ""
  serviceAccountName: "" # an existing account; by default that of the members
  resources:
    requests: {cpu: 50m, memory: 128Mi}
  extraEnv: []
  extraEnvFrom: []
  extraVolumeMounts: []
  extraVolumes: []
  extraContainers: []
  initContainers: []
  affinity: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""

# For "helm template": print only a pod in which to restore the first member's volume.
restorePod: false
