# From the top of the repository, after tools/package:
#   docker build -t apus -f cluster/kubernetes/Dockerfile .
FROM debian:12-slim
COPY .build/package/apus_*.deb /tmp/
# The manifests name the user by its number. configure-node needs curl and jq, and backups to S3 need ca-certificates.
RUN groupadd --system --gid 990 apus \
    && useradd --system --uid 990 --gid apus --home-dir /var/lib/apus --shell /usr/sbin/nologin apus \
    && apt-get update \
    && apt-get install -y --no-install-recommends /tmp/apus_*.deb ca-certificates curl jq \
    && rm -rf /tmp/apus_*.deb /var/lib/apt/lists/*
COPY cluster/kubernetes/configure-node /usr/local/bin/
USER 990:990
VOLUME /var/lib/apus
EXPOSE 5433 6433 7433 8433
ENTRYPOINT ["apus"]
CMD ["start", "--config", "/etc/apus/apus.yaml"]
