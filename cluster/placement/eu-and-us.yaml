# The data of each side's users stays on that side, and survives the loss of a zone. For cluster/topologies/eu-and-us.yaml.
# No rule names the third site, so it holds only the catalog.
cluster: {survive: zone, regions: eu-west-1}
tablespaces:
  eu: {survive: zone, regions: eu-west-1}
  us: {survive: zone, regions: us-east-1}
tables:
  eu_users: eu
  us_users: us
