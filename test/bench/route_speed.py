"""route_speed.py - the proxy of the routes.

requests  the proxy's processor time for a request by HTTPS, beside the same
          HAProxy set up by hand with the same headers, retries and limits;
          beside one without these; and beside Traefik. All of them
          run on one host and reach the same task by the same path.
transfers the time of an upload and of a download by HTTP/2, with a round trip of
          50 ms, beside Caddy and Traefik in front of the same task.
new       the time from the command until a new host name answers by HTTPS on
          three hosts, with its certificate from the cluster's own CA.
"""
import os
import random
import re
import statistics
import time

import delay
import hosts
import routes
from cluster import Cluster, port_open, run
from hosts import say
from node import REPO, check_in, wait_for

ROUNDS = hosts.rounds(5)
REQUESTS = 3000
TURNS = 5 * ROUNDS  # one turn varies by a fifth, with the scheduler's choices
TRAEFIK = os.path.join(REPO, "build/deps/traefik/bin/traefik")
CADDY = os.path.join(REPO, "build/deps/caddy/bin/caddy")
TRANSFER_BYTES = 20_000_000
BARE = """defaults
    mode http
    option forwardfor
    timeout connect 2s
    timeout client 60s
    timeout server 60s
frontend web
    bind :8443 ssl crt {dir}/cert alpn h2,http/1.1
    http-request set-header x-forwarded-proto https
    use_backend web if {{ req.hdr(host) -i a.test }}
backend web
    server web {gate}
"""
BY_HAND = BARE.replace("8443", "8444") + """    balance leastconn
    retry-on conn-failure empty-response
    http-request disable-l7-retry unless {{ method GET HEAD OPTIONS PUT DELETE }}
    http-request del-header forwarded
    http-request set-header x-real-ip %[src]
    http-request set-header x-forwarded-host %[req.fhdr(host)]
global
    tune.bufsize 32768
"""
PEERS = (("bare HAProxy", 8443, ""), ("HAProxy by hand", 8444, "at most 1.1"),
         ("Traefik", 9443, "at most 0.4"))
DYNAMIC = """tls:
  certificates: [{{certFile: {dir}/cert, keyFile: {dir}/cert.key}}]
http:
  routers: {{web: {{rule: "Host(`a.test`)", service: web, tls: {{}}}}}}
  services: {{web: {{loadBalancer: {{servers: [url: "http://{gate}"]}}}}}}
"""
CADDYFILE = """{{
    admin off
    auto_https off
}}
https://:10443 {{
    tls {dir}/cert {dir}/cert.key
    reverse_proxy {gate}
}}
"""


def serve(c):
    m = routes.prepare(c, newer=False)
    m.create("--name", "web", "--route", "a.test:80", "swarm/whoami")
    for h in c.hosts:
        routes.wait_status(h, "https://a.test")
    return m


def write_peers(c, m):
    for name, text in (("bare.cfg", BARE), ("hand.cfg", BY_HAND),
                       ("dynamic.yml", DYNAMIC), ("Caddyfile", CADDYFILE)):
        with open(f"{c.dir}/{name}", "w") as f:
            f.write(text.format(dir=c.dir, gate=routes.gate_of(m)))
    run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=a.test", "-newkey", "ec",
        "-addext", "subjectAltName=DNS:a.test", "-pkeyopt", "ec_paramgen_curve:P-256",
        "-keyout", c.dir + "/cert.key", "-out", c.dir + "/cert")


def start_traefik(c, m):
    m.inside("sh", "-c", f"env -i {TRAEFIK} --global.checknewversion=false "
             "--entrypoints.web.address=:9443 "
             f"--providers.file.filename={c.dir}/dynamic.yml >/dev/null 2>&1 &")
    wait_for("Traefik listens", lambda: port_open(m.ip, 9443))
    time.sleep(2)  # it reads its routes afterwards


def start_peers(c, m):
    """Returns the rows of PEERS. They end with the host."""
    write_peers(c, m)
    for name in "bare", "hand":
        m.inside("haproxy", "-D", "-f", f"{c.dir}/{name}.cfg")
    if not os.path.exists(TRAEFIK):
        say("routes: Traefik needs micromamba", "skipped")
        return PEERS[:-1]
    start_traefik(c, m)
    return PEERS


def cost_us(m, port, flags):
    pid = re.search(r"pid=(\d+)", m.inside("ss", "-Hltnp", f"sport = {port}"))[1]

    def used_ns():
        return sum(int(line.split()[0]) for line in m.inside(
            "sh", "-c", f"cat /proc/{pid}/task/*/schedstat").splitlines())
    before = used_ns()
    check_in(f"{REQUESTS} 2xx", run(
        "h2load", *flags, "-n", str(REQUESTS), "-c", "16", "--connect-to",
        f"{m.ip}:{port}", "https://a.test/health"))
    return (used_ns() - before) / REQUESTS / 1000


def requests():
    with Cluster(managers=1) as c:
        m = serve(c)
        peers = start_peers(c, m)
        ports = [443, *(p[1] for p in peers)]
        for name, flags in ("HTTP/1.1", ["--h1"]), ("HTTP/2", []):
            rows = [{port: cost_us(m, port, flags)
                     for port in random.sample(ports, len(ports))} for _ in range(TURNS)]
            say(f"routes, {name}: processor time",
                f"{statistics.median(r[443] for r in rows):.0f} us")
            for peer, port, goal in peers:
                say(f"routes, {name}: time / {peer}",
                    f"{statistics.median(r[443] / r[port] for r in rows):.2f}",
                    goal)
        post = ["-d", c.dir + "/cert"]
        say("routes, POST by HTTP/2: processor time",
            f"{statistics.median(cost_us(m, 443, post) for _ in range(ROUNDS)):.0f} us")


def transfer_s(port, *args):
    version, status, size, took = run(
        "curl", "-sSk", "--noproxy", "*", "--connect-to", f"::{delay.FAR}:{port}",
        "-o", "/dev/null", "-w", "%{http_version} %{http_code} "
        "%{size_upload}+%{size_download} %{time_total}", *args).split()
    routes.equal((version, status), ("2", "200"))
    check_in(str(TRANSFER_BYTES), size.split("+"))
    return float(took)


def transfers():
    if not (os.path.exists(TRAEFIK) and os.path.exists(CADDY)):
        say("routes: Caddy and Traefik need micromamba", "skipped")
        return
    with Cluster(managers=1) as c:
        m = routes.prepare(c, newer=False)
        routes.app(m, "web", "a.test:8000")
        routes.wait_status(m, "https://a.test")
        write_peers(c, m)
        start_traefik(c, m)
        m.inside("sh", "-c", f"env -i HOME={c.dir} {CADDY} run --config "
                 f"{c.dir}/Caddyfile >/dev/null 2>&1 &")
        wait_for("Caddy listens", lambda: port_open(m.ip, 10443))
        run("truncate", "-s", str(TRANSFER_BYTES), c.dir + "/file")
        ports = {"swarm": 443, "Caddy": 10443, "Traefik": 9443}
        with delay.Link(m, 0.05):
            for what, args in (
                    ("upload", ["-X", "POST", "-T", c.dir + "/file", "https://a.test/x"]),
                    ("download", [f"https://a.test/text/{TRANSFER_BYTES}"])):
                rows = [{name: transfer_s(ports[name], *args)
                         for name in random.sample(list(ports), len(ports))}
                        for _ in range(2 * ROUNDS)]
                took = {name: statistics.median(r[name] for r in rows) for name in ports}
                for name in ports:
                    say(f"routes, {what}: {name}", f"{took[name]:.2f} s")
                say(f"routes, {what}: time / the faster peer",
                    f"{took['swarm'] / min(took['Caddy'], took['Traefik']):.2f}",
                    "at most 1.1")


def add(c, host, keys):
    began = time.monotonic()
    c.hosts[0].swarm("service", "update", "-d", f"--route-add={host}:80{keys}", "web")
    for h in c.hosts:
        routes.wait_status(h, "https://" + host)
    return time.monotonic() - began


def new():
    with Cluster(managers=1, workers=2) as c:
        m = serve(c)
        for count, where in (0, "alone"), (hosts.size(1000, 100), "among many"):
            for first in range(0, count, 100):
                m.create("--name", f"s{first}", *(
                    f"--route=n{first + i}.test:80" for i in range(100)), "swarm/whoami")
                routes.wait_ready(m)
            add(c, f"warm{count}.test", "")
            for name, keys, goal in (
                    ("plain", "", "at most 0.5"),
                    ("guarded", ",allow=10.9.0.0/24,max-body={}", "at most 0.5"),
                    ("reloaded", ",header=X-N:{}", "")):
                took = [add(c, f"{name}{count + i}.test", keys.format(count + i + 1))
                        for i in range(ROUNDS)]
                say(f"routes: a new {name} one, {where}",
                    f"{statistics.median(took):.2f} s", goal)
