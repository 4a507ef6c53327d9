{{- if .Values.installDefinition }}
# A template, since Helm never upgrades what lies in crds/. Deleting it would delete every cluster, so an uninstall keeps it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: apusclusters.apus.db
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: apus.db
  scope: Namespaced
  names: {kind: ApusCluster, plural: apusclusters, singular: apuscluster, shortNames: [apus]}
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size, labelSelectorPath: .status.selector}
      additionalPrinterColumns:
        - {name: Health, type: string, jsonPath: .status.health}
        - {name: Survives, type: string, jsonPath: .status.survives}
        - {name: Ready, type: integer, jsonPath: .status.readyNodes}
        - {name: Size, type: integer, jsonPath: .status.size}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: Observed, type: date, jsonPath: .status.observedAt}
        - {name: Message, type: string, jsonPath: .status.message}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            metadata:
              type: object
              properties:
                name: {type: string, maxLength: 40, pattern: '^[a-z]([-a-z0-9]*[a-z0-9])?$'}
            status: &any {type: object, x-kubernetes-preserve-unknown-fields: true}
            spec:
              type: object
              required: [version, storage]
              x-kubernetes-validations:
                - rule: '!has(self.autoscaling) || self.autoscaling.maxSize >= self.size'
                  message: autoscaling.maxSize must be at least size
              properties:
                size: {type: integer, minimum: 0, maximum: 200, default: 3, description: "Nodes; with autoscaling, the fewest."}
                version: {type: string, pattern: '^\w[\w.-]*(@sha256:[0-9a-f]{64})?$', description: The tag of the image.}
                finalizedVersion: {type: string, description: Set it to version to finalize an upgrade. That cannot be undone.}
                image: {type: string, pattern: '^(\S*/)?[^\s/:@]+$', description: The repository without a tag.}
                zones:
                  description: >-
                    They get the nodes in turn. A name is a value of the label topology.kubernetes.io/zone, and placement rules know
                    the zone by its region and cloud. Without this field, all nodes count as one zone.
                  type: array
                  minItems: 1
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: &place {type: string, maxLength: 63, pattern: '^[A-Za-z0-9]([\w.-]*[A-Za-z0-9])?$'}
                      region: *place
                      cloud: *place
                storage:
                  description: The volume of each node. It can grow. Another class replaces the nodes.
                  type: object
                  required: [size]
                  properties:
                    size: {type: string, pattern: '^([1-9][0-9]{0,8}(\.[0-9]{1,3})?|0\.[1-9][0-9]{0,2})[MGT]i?$'}
                    className: {type: string}
                tls:
                  description: The nodes' certificates, which last 365 days by default.
                  type: object
                  default: {}
                  properties:
                    certificateDays: {type: integer, minimum: 1, maximum: 3650, default: 365}
                    names:
                      description: Further names and addresses by which clients reach the nodes.
                      type: array
                      items:
                        type: string
                        anyOf: [{pattern: '^[\w.*-]{1,253}$'}, {format: ipv6}]
                encryption:
                  description: Encrypts the volumes. The secret has the entry key, and during a change of it previous-key.
                  type: object
                  required: [secret]
                  properties:
                    secret: &secret {type: string, pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$'}
                placement: {type: string, description: The text of a placement file.}
                backups:
                  description: As for apus backup schedule. The secret has the store's AWS_ variables, and the entry key.
                  type: object
                  required: [to]
                  properties:
                    to: &bucket {type: string, pattern: '^s3://[^\x00]+$'}
                    secret: *secret
                    every: &span {type: string, pattern: '^[1-9][0-9]*[smhd]$'}
                    fullEvery: *span
                    keep: *span
                restore:
                  description: The backup that a new cluster starts from, as for apus restore.
                  type: object
                  required: [from]
                  properties:
                    from: *bucket
                    secret: *secret
                    time: {type: string, pattern: '^[ -~]+$'}
                autoscaling:
                  description: >-
                    Adds and removes nodes by their load. A statement counts when it ends, so the operator sees a load only if some
                    statements end in each minute, or in each quarter of growAfterSeconds if that is shorter. CPU time does not
                    count, because moving replicas takes CPU time too, and would ask for ever more nodes.
                  type: object
                  required: [maxSize]
                  properties:
                    maxSize: {type: integer, maximum: 200, description: The most nodes.}
                    requestsPerNode:
                      description: The statements and Redis commands that a node should serve in a second. By default there is no limit.
                      type: integer
                      minimum: 1
                    runningPerNode:
                      description: The statements that a node should run at a time, without those that wait for locks. The default is 8.
                      type: number
                      minimum: 0.01
                      default: 8
                    growAfterSeconds:
                      description: The cluster grows when the load has exceeded a limit for so long without a break.
                      type: integer
                      minimum: 1
                      default: 300
                    shrinkAfterSeconds:
                      description: The cluster shrinks when the load has fitted into three quarters of fewer nodes' limits for so long.
                      type: integer
                      minimum: 1
                      default: 1800
                replaceAfterSeconds: {type: integer, minimum: 30, default: 900, description: A node that is silent so long is replaced.}
                settings:
                  description: Further settings of the nodes, such as loops.
                  type: object
                  additionalProperties: {x-kubernetes-preserve-unknown-fields: true}
                hostRules: {type: string, description: The rules for logins in the form of pg_hba.conf.}
                files:
                  description: The pods have the entries of this secret in /run/apus/files, for the settings that name a file.
                  type: object
                  required: [secret]
                  properties:
                    secret: *secret
                roles:
                  description: >-
                    Roles that the operator creates and keeps so. One that is taken off the list stays in the cluster. Of the
                    attributes, only inherit is true by default. Without their fields, a role's memberships, password and time of
                    expiry stay as they are.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: &name {type: string, minLength: 1, maxLength: 63}
                      ensure: &ensure {type: string, enum: [present, absent], description: Only absent drops it.}
                      login: {type: boolean}
                      superuser: {type: boolean}
                      createdb: {type: boolean}
                      createrole: {type: boolean}
                      inherit: {type: boolean}
                      replication: {type: boolean}
                      bypassrls: {type: boolean}
                      connectionLimit: &limit
                        description: The most sessions on all nodes together. By default there is no limit.
                        type: integer
                        minimum: -1
                        maximum: 2147483647
                      inRoles: {type: array, items: *name, description: All roles that it is a member of. Others are revoked.}
                      passwordSecret:
                        description: >-
                          A secret whose entry password has the password or its SCRAM verifier in the first line. The nodes get only
                          the verifier. Deleting the secret leaves the password as it is.
                        type: string
                        pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$'
                      disablePassword: {type: boolean, description: Removes the password.}
                      validUntil: {type: string, pattern: '^(infinity|[1-9]\d{3}-\d\d-\d\dT([01]\d|2[0-3])(:[0-5]\d){2}Z)$'}
                databases:
                  description: >-
                    Databases that the operator creates and keeps so. One that is taken off the list stays in the cluster. Without
                    the field owner, a new database belongs to apus, and an existing one keeps its owner.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: *name
                      ensure: *ensure
                      owner: *name
                      connectionLimit: *limit
                resources:
                  description: The resources of each node's container. The default is one core and 4 GiB.
                  type: object
                  default: {requests: {cpu: 1, memory: 4Gi}, limits: {memory: 4Gi}}
                  properties:
                    requests: &quantities {type: object, additionalProperties: {x-kubernetes-preserve-unknown-fields: true}}
                    limits: *quantities
                pod:
                  description: Fields of the pods' specification. By default, pods share a machine only if they must.
                  type: object
                  properties:
                    affinity: *any
                    imagePullSecrets: {type: array, items: *any}
                    nodeSelector: {type: object, additionalProperties: {type: string}}
                    priorityClassName: {type: string}
                    serviceAccountName: {type: string}
                    tolerations: {type: array, items: *any}
{{- end }}
