# A secure cluster of three nodes in the namespace apus. Kubernetes.md in the manual shows how to make its secrets.
#
# To grow it, raise replicas. Leave FOUNDERS, which is the number of nodes that the cluster began with.
# To shrink it, though not below FOUNDERS, run `apus node decommission` for the node of the last pod. Then lower replicas, and delete
# that pod's claim. A pod gets its node's number from the cluster, so look that up with `apus node list`.
# To upgrade it, change both image fields, wait for `kubectl rollout status`, and run `apus upgrade finalize`.
# To renew the certificates, run `kubectl -n apus rollout restart statefulset apus`.
# To encrypt the volumes or change their key, give the secret apus-encryption the entries key and previous-key, and restart the pods.
apiVersion: v1
kind: ServiceAccount
metadata: {name: apus, namespace: apus}
automountServiceAccountToken: false
---
# The init container reads the zone from the labels of its machine.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: apus-reads-nodes}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: apus-reads-nodes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: apus-reads-nodes}
subjects:
  - {kind: ServiceAccount, name: apus, namespace: apus}
---
# Gives each pod its name. The nodes must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata: {name: apus, namespace: apus}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: apus}
  ports:
    - {name: rpc, port: 7433}
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata: {name: apus-sql, namespace: apus}
spec:
  selector: {app.kubernetes.io/name: apus}
  ports:
    - {name: sql, port: 5433}
    - {name: redis, port: 6433}
    - {name: http, port: 8433}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: apus, namespace: apus}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: apus}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: apus, namespace: apus}
spec:
  serviceName: apus
  replicas: 3
  # No node is ready alone, so the pods start together. An update still replaces one at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: apus}
  template:
    metadata:
      labels: {app.kubernetes.io/name: apus}
    spec:
      serviceAccountName: apus
      # The variables of the services would begin with APUS_, and look like settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 990
        runAsGroup: 990
        fsGroup: 990
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app.kubernetes.io/name: apus}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: apus}
      initContainers:
        # Only this container sees the authority's key and the account's token.
        - name: configure
          image: apus:VERSION
          command: [configure-node]
          env:
            # The pods that the cluster began with. Never change it; later pods join.
            - {name: FOUNDERS, value: "3"}
            - {name: CLUSTER_DOMAIN, value: cluster.local}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /run/data, readOnly: true}
            - {name: settings, mountPath: /run/apus}
            - {name: authority, mountPath: /run/secrets/authority, readOnly: true}
            - {name: encryption, mountPath: /run/secrets/encryption, readOnly: true}
            - {name: account, mountPath: /run/secrets/account, readOnly: true}
      containers:
        - name: apus
          image: apus:VERSION
          command: [apus, start, --config, /run/apus/apus.yaml]
          ports:
            - {name: sql, containerPort: 5433}
            - {name: redis, containerPort: 6433}
            - {name: rpc, containerPort: 7433}
            - {name: http, containerPort: 8433}
          resources:
            requests: {cpu: "1", memory: 4Gi}
            limits: {memory: 4Gi}
          # A node opens its HTTP port when it has replayed its log, or has joined.
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /livez, port: http}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          # The service stops sending clients first. Then SIGTERM has the node transfer its leaderships.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
          securityContext: *confined
          volumeMounts:
            - {name: data, mountPath: /var/lib/apus}
            - {name: settings, mountPath: /run/apus, readOnly: true}
            - {name: admin, mountPath: /run/secrets/admin, readOnly: true}
            - {name: encryption, mountPath: /run/secrets/encryption, readOnly: true}
      volumes:
        - name: settings
          emptyDir: {medium: Memory}
        - name: authority
          secret: {secretName: apus-authority, defaultMode: 0440}
        - name: admin
          secret: {secretName: apus-admin, defaultMode: 0440}
        # With this secret the nodes encrypt their volumes.
        - name: encryption
          secret: {secretName: apus-encryption, defaultMode: 0440, optional: true}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
