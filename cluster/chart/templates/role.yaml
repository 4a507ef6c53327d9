{{- $kind := ternary "ClusterRole" "Role" .Values.allNamespaces }}
{{- $metadata := dict "name" (printf "%s-%s-operator" .Release.Namespace .Release.Name) }}
{{- if not .Values.allNamespaces }}{{ $_ := set $metadata "namespace" .Release.Namespace }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ .Release.Name }}-operator, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $metadata }}
rules:
  - {apiGroups: [apus.db], resources: [apusclusters], verbs: [get, list]}
  - {apiGroups: [apus.db], resources: [apusclusters/status], verbs: [patch]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list, create, patch, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [create, patch]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, create, update]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, create, patch, delete]}
  # The operator creates pods only as dry runs, which need the same right.
  - {apiGroups: [""], resources: [pods], verbs: [list, create]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [""], resources: [resourcequotas], verbs: [list]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, create, patch, delete]}
  - {apiGroups: [""], resources: [services], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $metadata.name }}}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-operator, namespace: {{ quote .Release.Namespace }}}
