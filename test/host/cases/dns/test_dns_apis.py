"""Each provider that "swarm dns set" accepts passes the same cases, with Debian's Lexicon."""
import os
import pathlib
import re
import subprocess

import dns_apis
import dns_providers
from acme import HERE, TXT
from cluster import run
from dns_apis import DOMAIN, imitation
from node import REPO, check, check_in, long

ONE, TWO, THREE = (f"203.0.113.{n}" for n in (1, 2, 3))
FOREIGN = "198.51.100.7"
ROUTES = ["@", "*.preview", "www"]
# These have the same address as the routes, and names that contain theirs.
OTHERS = ["mail", "www.old", "a.preview"]
RECORDS = [*((name, ip) for name in ROUTES for ip in (ONE, THREE)),
           *((name, THREE) for name in OTHERS), ("www", FOREIGN)]
SERVERS = {"ddns": dns_providers.bind, "powerdns": dns_providers.powerdns}


def accepted():
    """Returns the variables that lexicon.c derives from each row of dns_api.c."""
    table = pathlib.Path(REPO, "core/model/proxy/dns_api.c").read_text()
    return {name: {"SWARM_" + key.upper(): value.strip('"').replace("\\\\", "\\")
                   for key, value in re.findall(r"\.(\w+) = ([^, ]+)", columns)}
            for name, columns in re.findall(r'\{ "(\w+)", (.*) \}', table)}


def full(name):
    return DOMAIN if name == "@" else f"{name}.{DOMAIN}"


def prepare():
    dns_providers.need("/usr/bin/lexicon", dns_providers.PYTHON + "/boto3")
    run("mount", "-t", "tmpfs", "none", "/run")
    os.mkdir("/run/secrets")


def lexicon(provider, credentials, *changes, ok=True):
    """Each change is a type, a name, and the values to add, remove and keep."""
    pathlib.Path("/run/secrets/hook").write_text(credentials)
    words = [word for kind, name, *values in changes for word in (kind, full(name), *values)]
    done = subprocess.run(
        ["sh", REPO + "/core/manager/system/lexicon.sh", provider, DOMAIN, *words],
        env={"PATH": "/usr/bin", "HOME": "/run", "SWARM_TTL": "60",
             "TLDEXTRACT_CACHE_TIMEOUT": "2", **accepted().get(provider, {})},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    check((done.returncode == 0) == ok, done.stdout)
    return done.stdout


def common_cases(provider, credentials, values_of):
    """The zone starts with RECORDS, whose TTL is not swarm's."""
    www = f"{ONE} {THREE} {FOREIGN}"
    said = lexicon(provider, credentials, ("A", "@", "", "", f"{ONE} {THREE}"),
                   ("A", "*.preview", "", "", f"{ONE} {THREE}"), ("A", "www", "", "", www),
                   ("A", "mail", "", "", TWO), ok=False)
    check(len(said.splitlines()) == 1, said)
    check_in(f"mail.{DOMAIN}: the provider lists the A records [{THREE}]", said)
    lexicon(provider, credentials, *(("A", name, TWO, THREE, f"{ONE} {TWO}") for name in ROUTES),
            ("TXT", "_swarm-check", "x", "x", "x"))
    found = {name: values_of(name, "A") for name in ROUTES + OTHERS}
    check(found == {"@": [ONE, TWO], "*.preview": [ONE, TWO], "www": [FOREIGN, ONE, TWO],
                    **{name: [THREE] for name in OTHERS}}, found)
    check(not values_of("_swarm-check", "TXT"), "the check has left its record")
    check_in("nothing is deleted",
             lexicon(provider, credentials, ("A", "mail", "", THREE, ONE), ok=False))
    check(values_of("mail", "A") == [THREE], "the last record is gone")


def at_imitation(api):
    def test():
        prepare()
        with imitation(api, "/run") as (zone, credentials):
            def values_of(name, kind):
                return sorted(r.value for r in zone.find(name=name, type=kind))

            zone.minimum_ttl = 300
            for name, ip in RECORDS:
                zone.add(name, "A", 300, ip)
            common_cases(api.__name__, credentials, values_of)
            zone.frozen = "@"
            said = lexicon(api.__name__, credentials, ("A", "@", THREE, "", THREE),
                           ("A", "www", "", TWO, ONE), ok=False)
            check(re.search(f"(?m)^{DOMAIN}: .*(403|frozen|Denied)", said), said)
            check(values_of("@", "A") == [ONE, TWO] and values_of("www", "A") == [FOREIGN, ONE],
                  zone.records)
    return long(test)


def at_server(provider):
    def values_of(name, kind):
        return dns_providers.lookup(full(name), *([TXT] if kind == "TXT" else []))

    def test():
        prepare()
        run("ip", "addr", "add", HERE + "/32", "dev", "lo")
        with SERVERS[provider]("/run", [(name + " 300", ip) for name, ip in RECORDS]) as (
                _, credentials, _):
            common_cases(provider, credentials, values_of)
            lexicon(provider, credentials.replace(dns_providers.SECRET, "d3Jvbmc="),
                    ("A", "www", "", TWO, ONE), ok=False)
            check(TWO in values_of("www", "A"), "a wrong key has changed the zone")
    return long(test)


test_azure = at_imitation(dns_apis.azure)
test_cloudflare = at_imitation(dns_apis.cloudflare)
test_ddns = at_server("ddns")
test_digitalocean = at_imitation(dns_apis.digitalocean)
test_googleclouddns = at_imitation(dns_apis.googleclouddns)
test_hetzner = at_imitation(dns_apis.hetzner)
test_ovh = at_imitation(dns_apis.ovh)
test_powerdns = at_server("powerdns")
test_route53 = at_imitation(dns_apis.route53)


def test_each_accepted_provider_has_its_test():
    check(accepted() and all("test_" + name in globals() for name in accepted()), accepted())


def test_a_filter_that_matches_other_names_deletes_nothing():
    """For the zone's own name, Lexicon lists all records of Linode."""
    prepare()
    with imitation(dns_apis.linode4, "/run") as (zone, credentials):
        for name, ip in RECORDS:
            zone.add(name, "A", 60, ip)
        check_in("also lists", lexicon("linode4", credentials, ("A", "@", "", THREE, ONE), ok=False))
        check(len(zone.records) == len(RECORDS), zone.records)
