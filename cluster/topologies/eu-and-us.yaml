# Three zones on each side of the Atlantic: the data of each side's users can stay there, and survive the loss of a zone.
# One small node at a third site votes on the catalog, so that each side outlives the other.
nodes:
  - {cloud: aws, region: eu-west-1, zone: eu-west-1a}
  - {cloud: aws, region: eu-west-1, zone: eu-west-1b}
  - {cloud: aws, region: eu-west-1, zone: eu-west-1c}
  - {cloud: aws, region: us-east-1, zone: us-east-1a}
  - {cloud: aws, region: us-east-1, zone: us-east-1b}
  - {cloud: aws, region: us-east-1, zone: us-east-1c}
  - {cloud: aws, region: ca-central-1, zone: ca-central-1a}
round_trips:
  - {between: [eu-west-1, us-east-1], ms: 80}
  - {between: [eu-west-1, ca-central-1], ms: 70}
  - {between: [us-east-1, ca-central-1], ms: 16}
