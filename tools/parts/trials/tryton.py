"""Tryton makes its tables and activates a module. Its client then keeps parties, before and after an update."""

from parts.hosting.site import Site, install

from .common import database, finish

PACKAGES = ("trytond==8.2.5", "trytond_party==8.2.3", "proteus==8.2.0", "psycopg[binary,pool]==3.3.10")
CLIENT = """
import sys
from proteus import Model, config

config.set_trytond("tryton", config_file="trytond.conf")
Party = Model.get("party.party")
if sys.argv[1] == "first":
    for name in ("Swift", "Martin", "Swallow"):
        party = Party(name=name)
        party.addresses[0].city = "Zürich"
        party.save()
    (party,) = Party.find([("name", "ilike", "mart%")])
    party.name = "House martin"
    party.save()
    Party.find([("name", "=", "Swallow")])[0].delete()
found = Party.find([("addresses.city", "=", "Zürich")], order=[("name", "ASC")])
assert [party.name for party in found] == ["House martin", "Swift"], found
assert len({party.code for party in found}) == 2
"""


def exercise(site: Site) -> None:
    programs = install("tryton", PACKAGES)
    address = database(site, "tryton").removesuffix("tryton")
    (site.home / "trytond.conf").write_text(f"[database]\nuri = {address}\npath = {site.home}\n")
    (site.home / "password").write_text("swifts-sleep-aloft")
    admin = (programs / "trytond-admin", "-v", "-c", "trytond.conf", "-d", "tryton")
    options = ("--email", "admin@localhost", "-u", "party", "--activate-dependencies")
    finish(site, "install", *admin, *options, TRYTONPASSFILE="password")
    finish(site, "first", programs / "python", "-c", CLIENT, "first")
    finish(site, "update", *admin, "--all")
    finish(site, "again", programs / "python", "-c", CLIENT, "again")
