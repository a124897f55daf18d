"""swarm notify, with receivers of the test's own."""
import base64
import concurrent.futures
import json
import re
import socket
import ssl
import time

import mock_registry
from cluster import NET, DiskCluster
from node import Node, check, check_in, long, real_timeouts, wait_for
from odd_registry import Odd
from remedies import follow, follows

PATH = "/hooks/T0/s3cr3t"


def receiver(*args, **kw):
    r = Odd(*args, **kw)
    r.first = lambda q: q.send(200, b"ok")
    return r


def add(n, name, url, *flags):
    return n.swarm("notify", "add", *flags, "--url-file", "-", name,
                   stdin=url.encode() + b"\r\n", stderr=True)


def reported(r):
    return [(p["Kind"], p["State"]) for q in r.asked if q.command == "POST"
            for p in json.loads(q.body)["Problems"]]


def test_a_problem_and_its_end_arrive_by_https():
    with Node() as n:
        ca, pair = mock_registry.certificates(n.dir, "127.0.0.1")
        n.stop()
        n.env["SSL_CERT_FILE"] = ca
        n.start()
        n.init()
        with receiver(tls=pair) as r:
            said = add(n, "ops", f"https://ann:p%40ss@{r.host}{PATH}", "--after", "0s")
            check("Warning" not in said and not r.asked, said)
            n.swarm("notify", "test", "ops")
            q = r.asked[0]
            check((q.path, q.auth, json.loads(q.body)["Test"]) ==
                  (PATH, "Basic " + base64.b64encode(b"ann:p@ss").decode(),
                   True), vars(q))
            n.create("--name", "web", "--restart-condition", "none",
                     "--entrypoint", "/nosuch", "swarm/whoami", wait=False)
            wait_for("the problem", lambda: reported(r))
            check_in("/nosuch", n.swarm("problems", ok=False))
            check_in("for the details", json.loads(r.asked[-1].body)["Text"])
            check(b"/nosuch" not in r.asked[-1].body, "the alert quotes the command")
            n.swarm("service", "rm", "web")
            wait_for("its end", lambda: len(reported(r)) > 1)
            check(reported(r) == [("too-few-replicas", "new"),
                              ("too-few-replicas", "over")], reported(r))


def test_a_failed_handshake_is_a_warning():
    with Node() as n, socket.create_server(("127.0.0.1", 0)) as server:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.minimum_version = ssl.TLSVersion.TLSv1_3
        tls.load_cert_chain(*mock_registry.certificates(n.dir, "127.0.0.1")[1])
        server.settimeout(30)
        n.init()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            shake = pool.submit(lambda: tls.wrap_socket(server.accept()[0], server_side=True))
            said = add(n, "ops", f"https://127.0.0.1:{server.getsockname()[1]}{PATH}")
        check(isinstance(shake.exception(), ssl.SSLError), shake.exception())
        check("Warning" in said and "only TLS 1.3" in said and "s3cr3t" not in said, said)
        check_in("ops", n.swarm("notify", "ls", "-q"))


def test_a_refusal_is_shown_without_the_url():
    with Node() as n, receiver() as r:
        n.init()
        add(n, "ops", r.url + PATH, "--format", "slack")
        for answer, said in [
                ((403, b"invalid_token"), "status 403: invalid_token"),
                ((404, b"Cannot POST " + PATH.encode()), "status 404\n"),
                ((400, b'{\n "error": {\n  "message": "Unknown\\nname"}}'),
                 "status 400: Unknown name\n"),
                ((400, b'{\n "error": "too\\u0020big"\n}'), '{ "error": "too'),
                ((401, b'{"message": "s3cr\\u0033t"}'), "status 401\n"),
                ((500, b"<html>" * 9000), "status 500\n"),
                ((302,), "redirects")]:
            r.first = lambda q, answer=answer: q.send(*answer, Location="/x")
            check_in(said, n.swarm("notify", "test", "ops", ok=False))
        check(len(r.asked) == 7, "no redirect is followed")
        check_in("is a secret", n.swarm("notify", "add", "--url-file",
                                        r.url + PATH, "x", ok=False))
        shown = (n.swarm("notify", "ls", "--format", "json") + n.log() +
                 n.ask("GET", "/receivers").body.decode())
        check(r.host in shown and "s3cr3t" not in shown, shown)


def test_chats_get_their_formats():
    with Node() as n, receiver() as r:
        n.init()
        r.first = lambda q: q.send(202 if "teams" in q.path else 200, b"")
        for name in ("google-chat", "discord", "teams"):
            add(n, name, f"{r.url}/{name}", "--format", name)
            said = n.swarm("notify", "test", name, stderr=True)
            check(("202" in said) == (name == "teams"), said)
        google, discord, teams = (json.loads(q.body) for q in r.asked)
        check(list(google) == ["text"] and "TEST" in google["text"], google)
        check("TEST" in discord["content"], discord)
        check(r.asked[1].path == "/discord?wait=true", r.asked[1].path)
        card = teams["attachments"][0]["content"]
        check(card["type"] == "AdaptiveCard" and
              "TEST" in card["body"][0]["inlines"][0]["text"], card)


@long
def test_a_receiver_gets_the_pause_that_it_demands():
    def limit(q):
        times.append(time.monotonic())
        return q.send(429, b"", **{"Retry-After": "3600" if times[1:] else "4"})

    times = []
    with Node() as n, receiver() as r:
        n.init()
        r.first = limit
        add(n, "ops", r.url + PATH, "--after", "0s")
        n.create("--name", "web", "--restart-condition", "none",
                 "--entrypoint", "/nosuch", "swarm/whoami", wait=False)
        wait_for("the long pause is a problem", lambda: "notify-failing" in
                 n.swarm("problems", "-q", ok=None), 60)
        check(len(times) == 2 and times[1] - times[0] >= 4, times)


@long
@follows("notify-failing")
def test_a_silent_receiver_holds_up_no_other():
    with Node() as n, receiver() as silent, receiver(5001) as r:
        silent.first = lambda q: time.sleep(60)
        n.init()
        add(n, "silent", silent.url + PATH, "--heartbeat", "1s")
        add(n, "ops", r.url + PATH, "--after", "0s")
        wait_for("the other is reported", lambda: reported(r), 90)
        check(reported(r) == [("notify-failing", "new")], reported(r))
        check_in("did not respond within 15 s", n.swarm("problems", ok=False))
        follow(n, "notify-failing", "notify rm")


@long
@real_timeouts
def test_the_loss_of_the_leader_is_told_by_the_next_one():
    with DiskCluster(managers=3) as c, receiver(address=f"{NET}254") as r:
        lost = c.leader()
        add(lost, "ops", r.url + PATH, "--after", "5s")
        add(lost, "alive", r.url + "/ping", "--heartbeat", "1s")
        left = c.followers()
        lost.power_off()
        wait_for("the host", lambda: ("host-down", "new") in reported(r), 60)
        left[0].power_off()
        wait_for("no leader", lambda: ("no-leader", "new") in reported(r), 60)
        beats = sum(q.command == "GET" for q in r.asked)
        time.sleep(3)
        check(sum(q.command == "GET" for q in r.asked) == beats > 0, beats)
        for h in (lost, left[0]):
            h.boot()
        kinds = ("host-down", "majority-at-risk", "no-leader")
        wait_for("their ends", lambda: all(
            (kind, "over") in reported(r) for kind in kinds), 90)


@long
def test_many_problems_pass_a_limit_of_rate_and_size():
    names, taken = [f"web{i:02}" for i in range(50)], []

    def slack(q):
        text = json.loads(q.body)["text"]
        if len(r.asked) <= 2:
            return q.send(429, b"rate_limited")
        if len(text) > 2000:
            return q.send(400, b"msg_too_long")
        taken.append(text.count("PROBLEM: web") +
                     sum(map(int, re.findall(r"And (\d+) more", text))))
        return q.send(200, b"ok")

    with Node() as n, receiver() as r:
        r.first = slack
        n.init()
        for name in names:
            n.create("--name", name, "--restart-condition", "none",
                     "--entrypoint", "/nosuch", "swarm/whoami", wait=False)
        add(n, "ops", r.url + PATH, "--format", "slack", "--after", "0s")
        wait_for("each is named or counted",
                 lambda: sum(taken) == len(names), 60)
