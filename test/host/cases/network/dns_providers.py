"""dns_providers.py - an image with Debian's Lexicon, and real servers of the zone
example.com on the test's bridge. Each is also the hosts' resolver."""
import base64
import contextlib
import glob
import os
import re
import shutil
import socket
import ssl
import struct
import subprocess
import urllib.request

import images
from acme import HERE, A, TXT, Zone, encoded
from cluster import run
from node import REPO, Skipped, wait_for

IMAGE = "localhost/lexicon:1"
SECRET = base64.b64encode(b"the key of the zone example.com.").decode()
MOTO = REPO + "/build/deps/moto/bin/moto_server"
# With the package publicsuffix, Lexicon does not download that list.
PACKAGES = """lexicon publicsuffix python3-lexicon python3-bs4 python3-soupsieve python3-six
    python3-cryptography python3-cffi-backend python3-importlib-metadata python3-zipp
    python3-more-itertools python3-requests python3-urllib3 python3-certifi python3-idna
    python3-charset-normalizer python3-tldextract python3-filelock python3-requests-file
    python3-yaml python3-dnspython python3-pkg-resources python3-boto3 python3-jmespath
    python3-dateutil python3-s3transfer""".split()
PYTHON = "/usr/lib/python3/dist-packages"
RECURSION_DESIRED = 0x100


def need(*paths):
    for path in paths:
        if not os.path.exists(path):
            raise Skipped("programs", f"it needs {path}")


def lexicon_layout(c, *files):
    def fill(rootfs):
        images.fill_package(PACKAGES, ["/usr/bin/python3"])(rootfs)
        skipped = shutil.ignore_patterns("test", "config-*", "data")
        for top in (os.path.realpath("/usr/bin/python3").replace("bin", "lib"),
                    PYTHON + "/botocore"):
            shutil.copytree(top, rootfs + top, ignore=skipped, dirs_exist_ok=True)
        data = PYTHON + "/botocore/data/"
        for path in [*glob.glob(data + "*.json"), *glob.glob(data + "route53/*/*"),
                     *glob.glob("/usr/lib/*/ossl-modules/*"), *files]:
            images.copy(path, rootfs)
        for path in glob.glob(rootfs + "/usr/lib/python3*/**/*.so", recursive=True):
            images.libraries(path, rootfs)
        os.symlink("busybox", rootfs + "/bin/timeout")
        for path in glob.glob(rootfs + PYTHON + "/**/", recursive=True):  # for a quick start
            cache = path.removeprefix(rootfs) + "__pycache__"
            if os.path.isdir(cache):
                shutil.copytree(cache, rootfs + cache, dirs_exist_ok=True)

    need("/usr/bin/lexicon", "/usr/share/publicsuffix", PYTHON + "/boto3", PYTHON + "/dns")
    return images.layout(c.dir, "lexicon", fill, [])


def load_lexicon(c, *files):
    """Uploads the image to the first host."""
    c.hosts[0].swarm("image", "load", "-i", lexicon_layout(c, *files))
    c.hosts[0].swarm("image", "tag", "lexicon", IMAGE)


def lookup(name, kind=A):
    return sorted(answers_of(HERE, name, kind))


def answers_of(server, name, kind=A):
    """Returns the addresses or texts of a name, in the server's order."""
    query = os.urandom(2) + struct.pack("!5H", RECURSION_DESIRED, 1, 0, 0, 0) + \
        encoded(name) + struct.pack("!2H", kind, 1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(30)
        s.connect((server, 53))
        s.send(query)
        said, at, found = s.recv(4096), len(query), []
    for _ in range(said[7]):
        at += 2 if said[at] >= 0xc0 else len(encoded(name))
        data = said[at + 10:at + 10 + said[at + 9]]
        at += 10 + len(data)
        found.append(socket.inet_ntoa(data) if kind == A else data[1:].decode())
    return found


def write(path, text):
    with open(path, "w") as f:
        f.write(text)
    return path


def zone_file(where, records):
    return write(f"{where}/example.com", "$ORIGIN example.com.\n$TTL 60\n"
                 f"@ SOA ns root 1 60 60 60 1\n@ NS ns\nns A {HERE}\n" +
                 "".join(f"{name} A {ip}\n" for name, ip in records))


@contextlib.contextmanager
def running(where, *argv):
    with open(f"{where}/server.log", "a") as log, subprocess.Popen(
            argv, stdout=log, stderr=log, stdin=subprocess.DEVNULL) as server:
        try:
            yield
        except BaseException:
            print(run("tail", "-n", "15", log.name))
            raise
        finally:
            server.kill()


def wait_answers():
    def answers():
        with contextlib.suppress(OSError):
            return lookup("ns.example.com")
        return None
    wait_for("the name server answers", answers, 60)


# Each of these takes pairs of a relative name and an address. It yields Lexicon's
# name for the provider, its credentials, and files that the image needs.

@contextlib.contextmanager
def bind(where, records):
    need("/usr/sbin/named")
    conf = write(f"{where}/named.conf", f"""
        options {{ directory "{where}"; pid-file none; session-keyfile none; notify no;
            listen-on {{ {HERE}; }}; listen-on-v6 {{ none; }};
            recursion no; dnssec-validation no; }};
        controls {{ }};
        key swarm {{ algorithm hmac-sha256; secret "{SECRET}"; }};
        zone example.com {{ type primary; file "{zone_file(where, records)}";
            allow-update {{ key swarm; }}; }};""")
    with running(where, "/usr/sbin/named", "-g", "-n", "1", "-c", conf):
        wait_answers()
        yield "ddns", (f"LEXICON_DDNS_AUTH_TOKEN=hmac-sha256:swarm:{SECRET}\n"
                       f"LEXICON_DDNS_DDNS_SERVER={HERE}\n"), []


@contextlib.contextmanager
def powerdns(where, records):
    schema = "/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql"
    need("/usr/sbin/pdns_server", schema)
    run("sqlite3", f"{where}/zones.db", f".read {schema}")
    write(f"{where}/pdns.conf", "\n".join(f"""launch=gsqlite3 gsqlite3-database={where}/zones.db
        local-address={HERE} socket-dir={where} security-poll-suffix= api=yes api-key={SECRET}
        webserver-address={HERE} webserver-allow-from=0.0.0.0/0""".split()) + "\n")
    run("pdnsutil", f"--config-dir={where}", "load-zone", "example.com", zone_file(where, records))
    with running(where, "/usr/sbin/pdns_server", f"--config-dir={where}"):
        wait_answers()
        yield "powerdns", (f"LEXICON_POWERDNS_AUTH_TOKEN={SECRET}\n"
                           f"LEXICON_POWERDNS_PDNS_SERVER=http://{HERE}:8081\n"
                           "LEXICON_POWERDNS_PDNS_DISABLE_NOTIFY=true\n"), []


class MotoZone(Zone):
    """moto has Route 53's API, but no name server. This one serves moto's records."""
    API = "route53.amazonaws.com"

    def __init__(self, root):
        self.zone_id = None
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=root)))
        super().__init__()
        self.records[self.API, A] = HERE

    def ask(self, path, body=None):
        request = urllib.request.Request(
            f"https://{HERE}/2013-04-01/hostedzone{path}", body and body.encode(),
            {"Content-Type": "text/xml", "Authorization": "AWS4-HMAC-SHA256 Credential="
             "test/20270101/us-east-1/route53/aws4_request"})
        with self.opener.open(request, timeout=20) as answer:
            return answer.read().decode()

    def create(self, records):
        self.zone_id = re.search("/hostedzone(/\\w+)", self.ask(
            "", "<CreateHostedZoneRequest><Name>example.com</Name><CallerReference>1"
            "</CallerReference></CreateHostedZoneRequest>"))[1]
        for name in dict(records):
            values = "".join(f"<ResourceRecord><Value>{ip}</Value></ResourceRecord>"
                             for other, ip in records if other == name)
            self.ask(f"{self.zone_id}/rrset/", "<ChangeResourceRecordSetsRequest><ChangeBatch>"
                     "<Changes><Change><Action>CREATE</Action><ResourceRecordSet>"
                     f"<Name>{name}.example.com.</Name><Type>A</Type><TTL>60</TTL>"
                     f"<ResourceRecords>{values}</ResourceRecords></ResourceRecordSet></Change>"
                     "</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>")

    def answers(self, name, kind):
        if kind not in (A, TXT) or (name, kind) in self.records or not self.zone_id:
            return super().answers(name, kind)
        sets = re.findall("(?s)<ResourceRecordSet>.*?</ResourceRecordSet>",
                          self.ask(f"{self.zone_id}/rrset"))
        values = [value.strip('"') for x in sets if f"<Name>{name}.<" in x and
                  f"<Type>{'A' if kind == A else 'TXT'}<" in x
                  for value in re.findall(r"<Value><!\[CDATA\[(.*?)]]>", x)]
        return [encoded(name) + bytes([0, kind, 0, 1, 0, 0, 0, 60, 0, len(data)]) + data
                for data in map(self.DATA[kind], values)]


@contextlib.contextmanager
def route53(where, records):
    need(MOTO)
    key, root = f"{where}/moto.key", f"{where}/moto.crt"
    run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=moto", "-keyout", key, "-out", root,
        "-addext", f"subjectAltName=DNS:{MotoZone.API},IP:{HERE}")
    with running(where, MOTO, "-H", HERE, "-p", "443", "-c", root, "-k", key), \
            MotoZone(root) as zone:
        wait_for("moto listens", lambda: f"{HERE}:443" in run("ss", "-Hltn"), 120)
        zone.create(records)
        yield "route53", ("LEXICON_ROUTE53_AUTH_ACCESS_KEY=test\n"
                          f"LEXICON_ROUTE53_AUTH_ACCESS_SECRET={SECRET}\n"
                          f"AWS_CA_BUNDLE={root}\nAWS_EC2_METADATA_DISABLED=true\n"), [root]
