cluster: {survive: zone, regions: eu-west-1}
tablespaces:
  eu: {survive: zone, regions: eu-west-1}
  us: {survive: zone, regions: us-east-1}
tables:
  store_account: {by: country, eu: [DE, FR], otherwise: us}
  store_visit: {with: account_id}
  store_order: {with: account_id}
  store_line: {with: order_id}
  store_payment: {with: order_id}
  store_review: {with: account_id}
  store_account_favourites: {with: account_id}
  store_category: pg_reference
  store_product: pg_reference
  django_session: {by: writer}
