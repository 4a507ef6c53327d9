# The settings of this node. As installed, it is a cluster of its own that serves this machine only.
# /usr/share/doc/apus/node.yaml lists every setting, and /usr/share/doc/apus/manual/Installation.md shows a cluster of three.
data_directory: /var/lib/apus
# For Redis clients:
# kv_port: 6433
# To encrypt the data directory (manual/Encryption.md), with a key that systemd unseals:
# encryption_key: /run/credentials/apus.service/key
