# Each customer's rows lie in their region, and the prices in all. For cluster/topologies/eu-and-us.yaml.
cluster: {survive: zone, regions: eu-west-1}
tablespaces:
  eu: {survive: zone, regions: eu-west-1}
  us: {survive: zone, regions: us-east-1}
tables:
  accounts: {by: country, eu: [DE, FR], otherwise: us}
  orders: {with: account_id}
  prices: pg_reference
