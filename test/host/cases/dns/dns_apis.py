"""dns_apis.py - imitates the APIs of DNS providers for the zone example.com.

Lexicon reaches them through an HTTPS proxy on the loopback device, which refuses all other
hosts. The answers have the forms of the recordings in Lexicon's own tests. Each provider is a
function of the zone and a request."""
import base64
import contextlib
import dataclasses
import http.server
import itertools
import json
import re
import ssl
import threading
import urllib.parse

from cluster import run

DOMAIN = "example.com"


class Refused(Exception):
    pass


@dataclasses.dataclass
class Record:
    id: int
    name: str  # relative; "@" for the zone itself
    type: str
    ttl: int
    value: str

    @property
    def full(self):
        return DOMAIN if self.name == "@" else f"{self.name}.{DOMAIN}"

    @property
    def bare(self):
        return "" if self.name == "@" else self.name

    @property
    def quoted(self):
        return f'"{self.value}"' if self.type == "TXT" else self.value


@dataclasses.dataclass
class Request:
    verb: str
    path: list
    query: dict
    text: str

    @property
    def body(self):
        return json.loads(self.text) if self.text.startswith("{") else {}


class Zone:
    def __init__(self):
        self.records, self.ids = [], itertools.count(1)
        self.minimum_ttl, self.frozen = 0, None

    def find(self, **wanted):
        return [r for r in self.records
                if all(v is None or str(getattr(r, k)) == str(v) for k, v in wanted.items())]

    def sets(self, **wanted):
        keys = dict.fromkeys((r.name, r.type) for r in self.find(**wanted))
        return [self.find(name=name, type=kind) for name, kind in keys]

    def admit(self, name):
        if not name or name == self.frozen:
            raise Refused

    def add(self, name, kind, ttl, value):
        self.admit(name)
        self.records.append(Record(next(self.ids), name, kind, max(int(ttl), self.minimum_ttl),
                                   value.strip('"')))
        return self.records[-1]

    def remove(self, **wanted):
        for record in self.find(**wanted):
            self.admit(record.name)
            self.records.remove(record)

    def replace(self, name, kind, ttl, values):
        self.admit(name)
        self.remove(name=name, type=kind)
        for value in values:
            self.add(name, kind, ttl, value)


def relative(name):
    name = name.rstrip(".")
    return "@" if name == DOMAIN else name.removesuffix("." + DOMAIN)


def azure(zone, q):
    if q.path[-1] in ("token", "dnsZones"):
        return {"access_token": "t", "value": [{"name": DOMAIN, "id": "/zone"}]}
    kind = q.path[1]
    if q.verb == "GET":
        return {"value": [{"name": s[0].name, "type": "Microsoft.Network/dnszones/" + kind,
                           "properties": {"TTL": s[0].ttl, kind + "Records": [
                               {"ipv4Address": r.value, "value": [r.value]} for r in s]}}
                          for s in zone.sets(type=kind)]}
    given = q.body.get("properties", {})
    zone.replace(q.path[2], kind, given.get("TTL"), [
        x.get("ipv4Address") or x["value"][0] for x in given.get(kind + "Records", [])])
    return {}


def cloudflare(zone, q):
    rows = [{"id": "z", "name": DOMAIN}]
    if q.verb == "POST":
        zone.add(relative(q.body["name"]), q.body["type"], q.body["ttl"], q.body["content"])
    elif q.verb == "DELETE":
        zone.remove(id=q.path[-1])
    elif q.path[-1] == "dns_records":
        rows = [{**vars(r), "name": r.full, "content": r.value} for r in zone.find(
            name=relative(q.query["name"]), type=q.query["type"], value=q.query.get("content"))]
    return {"success": True, "result": rows, "result_info": {"page": 1, "total_pages": 1}}


def digitalocean(zone, q):
    if q.verb == "POST":
        zone.add(q.body["name"], q.body["type"], q.body["ttl"], q.body["data"])
    elif q.verb == "DELETE":
        zone.remove(id=q.path[-1])
    return {"domain_records": [{**vars(r), "data": r.value} for r in zone.records]}


def googleclouddns(zone, q):
    for s in q.body.get("deletions", []):
        zone.replace(relative(s["name"]), s["type"], 0, [])
    for s in q.body.get("additions", []):
        zone.replace(relative(s["name"]), s["type"], s["ttl"], s["rrdatas"])
    name = q.query.get("name")
    return {"access_token": "t", "managedZones": [{"id": "1", "dnsName": DOMAIN + "."}], "rrsets": [
        {**vars(s[0]), "name": s[0].full + ".", "rrdatas": [r.quoted for r in s]}
        for s in zone.sets(name=name and relative(name), type=q.query.get("type"))]}


def hetzner(zone, q):
    """Debian's Lexicon only knows the former API. The rule for TTLs is that of the present one."""
    if q.verb == "POST":
        name, kind, ttl = q.body["name"], q.body["type"], int(q.body["ttl"])
        if any(r.ttl != ttl for r in zone.find(name=name, type=kind)):
            raise Refused
        zone.add(name, kind, ttl, q.body["value"])
    elif q.verb == "DELETE":
        zone.remove(id=q.path[-1])
    return {"zones": [{"id": "z", "name": DOMAIN}], "records": [vars(r) for r in zone.records]}


def linode4(zone, q):
    if q.verb == "DELETE":
        zone.remove(id=q.path[-1])
    return {"pages": 1, "data": [{"id": 1}] if q.path[-1] == "domains" else [
        {**vars(r), "name": r.bare, "target": r.value, "ttl_sec": r.ttl} for r in zone.records]}


def ovh(zone, q):
    """Debian's Lexicon predates the quotes that OVH now adds to TXT values."""
    fixed = {"time": 0, "": [DOMAIN], "status": {"isDeployed": True}, "refresh": {}}
    if q.path[-1] in fixed:
        return fixed[q.path[-1]]
    if q.verb == "POST":
        return vars(zone.add(q.body["subDomain"] or "@", q.body["fieldType"], q.body["ttl"],
                             q.body["target"]))
    if q.path[-1] == "record":
        return [r.id for r in zone.find(name=q.query["subDomain"] or "@",
                                        type=q.query["fieldType"])]
    record, = zone.find(id=q.path[-1])
    if q.verb == "DELETE":
        zone.remove(id=record.id)
    return {**vars(record), "fieldType": record.type, "subDomain": record.bare,
            "target": record.value}


def route53(zone, q):
    """Unlike moto, this lists an asterisk in octal."""
    def sent(tag):
        return re.findall(f"<{tag}>(.*?)</{tag}>", q.text.replace("&quot;", ""))

    def record_set(records):
        values = "".join(f"<ResourceRecord><Value>{r.quoted}</Value></ResourceRecord>"
                         for r in records)
        first = records[0]
        return (f"<ResourceRecordSet><Name>{first.full}.</Name><Type>{first.type}</Type>"
                f"<TTL>{first.ttl}</TTL><ResourceRecords>{values}</ResourceRecords>"
                "</ResourceRecordSet>").replace("*", "\\052")

    if q.verb == "POST":
        name, kind = relative(sent("Name")[0].replace("\\052", "*")), sent("Type")[0]
        if sent("Action") == ["CREATE"] and zone.find(name=name, type=kind):
            raise Refused
        zone.replace(name, kind, sent("TTL")[0],
                     [] if sent("Action") == ["DELETE"] else sent("Value"))
        return "<R><ChangeInfo><Id>/change/1</Id><Status>PENDING</Status></ChangeInfo></R>"
    return (f"<R><HostedZones><HostedZone><Id>/hostedzone/Z</Id><Name>{DOMAIN}.</Name></HostedZone>"
            f"</HostedZones><ResourceRecordSets>{''.join(map(record_set, zone.sets()))}"
            "</ResourceRecordSets><IsTruncated>false</IsTruncated></R>")


# For each provider: its hosts, and the options that take a token.
APIS = {
    azure: ("management.azure.com login.microsoftonline.com",
            "AUTH_CLIENT_ID AUTH_CLIENT_SECRET AUTH_TENANT_ID AUTH_SUBSCRIPTION_ID RESOURCE_GROUP"),
    cloudflare: ("api.cloudflare.com", "AUTH_TOKEN"),
    digitalocean: ("api.digitalocean.com", "AUTH_TOKEN"),
    googleclouddns: ("www.googleapis.com content.googleapis.com", ""),
    hetzner: ("dns.hetzner.com", "AUTH_TOKEN"),
    linode4: ("api.linode.com", "AUTH_TOKEN"),
    ovh: ("eu.api.ovh.com", "AUTH_APPLICATION_KEY AUTH_APPLICATION_SECRET AUTH_CONSUMER_KEY"),
    route53: ("route53.amazonaws.com", "AUTH_ACCESS_KEY AUTH_ACCESS_SECRET"),
}
REFUSAL = "<ErrorResponse><Error><Code>Denied</Code><Message>frozen</Message></Error></ErrorResponse>"


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def do_CONNECT(self):
        if self.path.split(":")[0] not in self.server.hosts:
            self.send_error(403)
            return
        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        self.setup()
        self.close_connection = False

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        request = Request(self.command, urllib.parse.unquote(url.path).split("/")[1:],
                          dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True)),
                          self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
        try:
            with self.server.lock:
                status, answer = 200, self.server.api(self.server.zone, request)
        except Refused:
            status, answer = 403, REFUSAL if self.server.api is route53 else {"errors": []}
        body = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET


def credentials(api, port, certificate):
    key = run("openssl", "genpkey", "-quiet", "-algorithm", "RSA") if api is googleclouddns else ""
    account = json.dumps({"client_email": "a@example.com", "project_id": "p", "private_key": key})
    return (f"HTTPS_PROXY=http://127.0.0.1:{port}\nREQUESTS_CA_BUNDLE={certificate}\n"
            f"AWS_CA_BUNDLE={certificate}\nAWS_EC2_METADATA_DISABLED=true\n"
            "LEXICON_OVH_AUTH_ENTRYPOINT=ovh-eu\nLEXICON_GOOGLECLOUDDNS_AUTH_SERVICE_ACCOUNT_INFO="
            f"base64::{base64.b64encode(account.encode()).decode()}\n" +
            "".join(f"LEXICON_{api.__name__.upper()}_{option}=token0of0the0imitation\n"
                    for option in APIS[api][1].split()))


@contextlib.contextmanager
def imitation(api, where):
    """Yields an empty zone, and the credentials for it."""
    key, certificate = f"{where}/api.key", f"{where}/api.crt"
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as server:
        server.api, server.hosts = api, APIS[api][0].split()
        server.zone, server.lock = Zone(), threading.Lock()
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-subj", "/CN=api", "-keyout", key, "-out", certificate, "-addext",
            "subjectAltName=" + ",".join("DNS:" + host for host in server.hosts))
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(certificate, key)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.zone, credentials(api, server.server_port, certificate)
        finally:
            server.shutdown()
