"""dbt builds a project, and builds it again from changed data."""

import json

from parts.hosting.hosts import require
from parts.hosting.site import Site, install

from .common import database, finish, require_equal

PACKAGES = ("dbt-core==1.10.23", "dbt-postgres==1.9.1")
PROJECT = {
    "dbt_project.yml": "{name: birds, profile: birds, flags: {send_anonymous_usage_stats: false}}",
    "seeds/sightings.csv": "id,bird,flock\n1,swift,10\n2,swift,5\n3,martin,2\n",
    "models/flocks.sql": "select * from {{ ref('sightings') }} where flock > 0",
    "models/totals.sql": """{{ config(materialized='table', indexes=[{'columns': ['bird'], 'unique': true}],
        persist_docs={'relation': true, 'columns': true}) }}
        select bird, sum(flock) as total from {{ ref('flocks') }} group by bird""",
    "models/latest.sql": "{{ config(materialized='incremental', unique_key='id') }} select * from {{ ref('flocks') }}",
    "models/merged.sql": """{{ config(materialized='incremental', unique_key='id', incremental_strategy='merge') }}
        select * from {{ ref('flocks') }}""",
    "models/counted.sql": "{{ config(materialized='materialized_view') }} select count(*) as n from {{ ref('sightings') }}",
    "models/schema.yml": """models:
      - name: totals
        description: All birds of a kind
        columns:
          - name: bird
            description: The kind
            data_tests: [unique, not_null, {relationships: {arguments: {to: "ref('sightings')", field: bird}}}]""",
    "snapshots/history.sql": """{% snapshot history %}
        {{ config(target_schema='marts', unique_key='id', strategy='check', check_cols=['flock']) }}
        select * from {{ ref('sightings') }} {% endsnapshot %}""",
}


def exercise(site: Site) -> None:
    program = install("dbt", PACKAGES) / "dbt"
    database(site, "dbt")
    output = {"type": "postgres", "host": "127.0.0.1", "port": site.port, "user": "dbt", "password": "", "dbname": "dbt"}
    profile = {"birds": {"target": "apus", "outputs": {"apus": {**output, "schema": "marts", "threads": 2}}}}
    for name, text in {**PROJECT, "profiles.yml": json.dumps(profile)}.items():
        (site.home / name).parent.mkdir(exist_ok=True)
        (site.home / name).write_text(text)
    finish(site, "first", program, "build", DO_NOT_TRACK="1")
    (site.home / "seeds/sightings.csv").write_text(PROJECT["seeds/sightings.csv"].replace(",5", ",6") + "4,martin,1\n")
    finish(site, "again", program, "build", DO_NOT_TRACK="1")
    for query, expected in {
        "string_agg(bird || ' ' || total, ', ' ORDER BY bird) FROM marts.totals": "martin 3, swift 16",
        "count(*), sum(flock) FROM marts.latest": "4|19",
        "count(*), sum(flock) FROM marts.merged": "4|19",
        "n FROM marts.counted": "4",
        "count(*), count(dbt_valid_to) FROM marts.history": "5|1",
    }.items():
        require_equal(site.sql(f"SELECT {query}", "dbt"), expected, query)
    finish(site, "docs", program, "docs", "generate", DO_NOT_TRACK="1")
    require("All birds of a kind" in (site.home / "target/catalog.json").read_text(), "dbt's catalog lacks a comment")
