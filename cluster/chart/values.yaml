image: ""                      # required: built from cluster/kubernetes/Dockerfile, without a tag; also for clusters that name none
tag: ""                        # of the operator; empty for the chart's appVersion
imagePullSecrets: []
allNamespaces: true            # false: the operator sees, and has rights in, only its own namespace
installDefinition: true        # false for a second release in one Kubernetes
clusterDomain: cluster.local
interval: 5s                   # between two looks at a cluster
resources:
  requests: {cpu: 50m, memory: 128Mi}
podMonitors: []                # for the Prometheus operator, one for each cluster: {cluster: main, namespace: apus, labels: {}}
