# cert-manager's objects for the release raftd in the namespace store; raftd-containers(7) lists the
# commands. Anyone who can use the issuer raftd-ca can become an administrator.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: raftd-self-signed}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: raftd-ca}
spec:
  secretName: raftd-ca
  issuerRef: {name: raftd-self-signed}
  isCA: true
  commonName: raftd CA
  # The defaults are 90 days, and a new key at each renewal, which would lock out all clients.
  duration: 87600h
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: raftd-ca}
spec:
  ca: {secretName: raftd-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: raftd-tls}
spec:
  secretName: raftd-tls
  issuerRef: {name: raftd-ca}
  usages: [digital signature, key encipherment, server auth]
  dnsNames: [raftd.store.svc, "*.raftd-members.store.svc", localhost]
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: raftd-admin}
spec:
  secretName: raftd-admin
  issuerRef: {name: raftd-ca}
  usages: [digital signature, client auth]
  commonName: admin
