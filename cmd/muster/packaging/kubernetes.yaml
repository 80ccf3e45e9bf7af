# Three nodes with TLS and login. docs/how-to/install.md makes the two secrets and initialises the cluster.
apiVersion: v1
kind: Service
metadata:
  name: muster
  labels: {app.kubernetes.io/name: muster}
spec:
  selector: {app.kubernetes.io/name: muster}
  ports:
    - {name: https, port: 7070, targetPort: https}
---
# Only the routes of sources, also over TLS 1.2. This is the service to expose to providers.
apiVersion: v1
kind: Service
metadata:
  name: muster-sources
  labels: {app.kubernetes.io/name: muster}
spec:
  selector: {app.kubernetes.io/name: muster}
  ports:
    - {name: sources, port: 7443, targetPort: sources}
---
# The names by which nodes find each other. A node is not ready without a quorum, so its name must exist before that.
apiVersion: v1
kind: Service
metadata:
  name: muster-peers
  labels: {app.kubernetes.io/name: muster}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: muster}
  ports:
    - {name: peer, port: 7201, targetPort: peer}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: muster
  labels: {app.kubernetes.io/name: muster}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: muster}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: muster
  labels: {app.kubernetes.io/name: muster}
spec:
  replicas: 3
  serviceName: muster-peers
  # In order, the first pod would wait for a quorum and the second for the first.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: muster}
  template:
    metadata:
      labels: {app.kubernetes.io/name: muster}
    spec:
      automountServiceAccountToken: false
      # Services would add variables that begin with MUSTER_.
      enableServiceLinks: false
      # Four minutes for may-stop, and the time of a stop.
      terminationGracePeriodSeconds: 390
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: muster}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: muster}
      containers:
        - name: muster
          # Put the name here under which you have pushed the image.
          image: muster:0.4.0
          args:
            - serve
            - --http=0.0.0.0:7070
            - --sources=0.0.0.0:7443
            - --peer=0.0.0.0:7201
            - --advertise=$(MUSTER_NAME).muster-peers:7201
            - --join=muster-0.muster-peers:7201,muster-1.muster-peers:7201,muster-2.muster-peers:7201
            # A pod with a new, empty volume takes the place of the node that had its name.
            - --replace
            - --certs=/etc/muster/certs
            - --admin-token-file=/etc/muster/token/admin.token
            - --drain=5s
          env:
            - name: MUSTER_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # These are for commands that are run in the pod.
            - {name: MUSTER_URL, value: "https://localhost:7070"}
            - {name: MUSTER_CA, value: /etc/muster/certs/ca.crt}
            - {name: MUSTER_TOKEN_FILE, value: /etc/muster/token/admin.token}
          ports:
            - {name: https, containerPort: 7070}
            - {name: sources, containerPort: 7443}
            - {name: peer, containerPort: 7201}
          # /healthz also answers while the node reads its data or waits for others, so it needs no startup probe.
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # A pod can be ready before it has caught up, which the disruption budget does not see. This waits for that.
          lifecycle:
            preStop:
              exec:
                command: [/usr/bin/muster, admin, may-stop, --wait, --timeout=4m]
          # The server refuses writes above 80 % of this limit. A limit of CPU would throttle it into elections.
          resources:
            requests: {cpu: "2", memory: 8Gi}
            limits: {memory: 8Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/muster}
            - {name: certs, mountPath: /etc/muster/certs, readOnly: true}
            - {name: token, mountPath: /etc/muster/token, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: certs
          secret: {secretName: muster-certs, defaultMode: 288} # 0440
        - name: token
          secret: {secretName: muster-token, defaultMode: 288}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
