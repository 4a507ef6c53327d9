"""Synapse makes its schema. Two users talk in a room, and find their messages after a restart."""

import json

from parts.hosting.hosts import require, wait_until
from parts.hosting.site import Site, install

from .common import Browser, database, finish, require_equal, serving

PACKAGES = ("matrix-synapse==1.163.2", "psycopg2-binary==2.9.13")
API = "/_matrix/client/v3"
MESSAGES = ["swifts sleep in the air", "for ten months", "martins build nests"]


def settings(site: Site, address: str, port: int) -> dict[str, object]:
    return {
        "server_name": "localhost",
        "listeners": [{"port": port, "bind_addresses": ["127.0.0.1"], "type": "http", "resources": [{"names": ["client"]}]}],
        "database": {"name": "psycopg2", "args": {"dsn": address, "cp_min": 2, "cp_max": 5}},
        "signing_key_path": str(site.home / "signing.key"),
        "media_store_path": str(site.home / "media"),
        "macaroon_secret_key": "swifts-sleep-aloft",
        "enable_registration": True,
        "enable_registration_without_verification": True,
        "bcrypt_rounds": 4,
        "background_updates": {"sleep_enabled": False},
        # It contacts no other server.
        "report_stats": False,
        "trusted_key_servers": [],
        "federation_domain_whitelist": [],
        "send_federation": False,
    }


def exercise(site: Site) -> None:
    programs = install("synapse", PACKAGES)
    address = database(site, "synapse", "ENCODING 'UTF8' LC_COLLATE 'C' LC_CTYPE 'C' TEMPLATE template0")
    alice, bob = Browser(site), Browser(site)
    (site.home / "homeserver.yaml").write_text(json.dumps(settings(site, address, alice.port)))
    server = (programs / "synapse_homeserver", "-c", "homeserver.yaml")
    finish(site, "keys", *server, "--generate-keys")
    with serving(site, "first", lambda: alice.text("/health"), *server):
        pending = "SELECT string_agg(update_name, ' ') FROM background_updates"

        def is_updated() -> bool:
            names = site.sql(pending, "synapse")
            require(not names, f"{names} remain")
            return True

        wait_until("the background updates have run", is_updated, 600)
        for name, user in (("alice", alice), ("bob", bob)):
            account = user.ask(f"{API}/register", {"username": name, "password": "pencil", "auth": {"type": "m.login.dummy"}})
            user.headers["Authorization"] = f"Bearer {account['access_token']}"
        room = alice.ask(f"{API}/createRoom", {"name": "Birds", "invite": ["@bob:localhost"]})["room_id"]
        bob.ask(f"{API}/join/{room}", {})
        for number, text in enumerate(MESSAGES[:-1]):
            alice.ask(f"{API}/rooms/{room}/send/m.room.message/{number}", {"msgtype": "m.text", "body": text}, "PUT")
    with serving(site, "again", lambda: alice.text("/health"), *server):
        bob.ask(f"{API}/rooms/{room}/send/m.room.message/last", {"msgtype": "m.text", "body": MESSAGES[-1]}, "PUT")
        events = bob.ask(f"{API}/sync")["rooms"]["join"][room]["timeline"]["events"]
        require_equal([event["content"]["body"] for event in events if "body" in event["content"]], MESSAGES, "the timeline")
        found = bob.ask(f"{API}/search", {"search_categories": {"room_events": {"search_term": "swift"}}})
        results = found["search_categories"]["room_events"]["results"]
        require_equal([each["result"]["content"]["body"] for each in results], MESSAGES[:1], "the search")
