"""Jumps of all hosts' wall clock by an hour and by years. They cause no
election and do not affect running tasks. Certificates that have expired or are
not valid yet are renewed, also on hosts that were off."""
import calendar
import re
import socket
import ssl
import time

from cluster import Cluster
from node import Meanwhile, Stalls, check, wait_for
from writer import Load

HOUR = 3600
YEAR = 365 * 86400
BEGAN = time.time(), time.monotonic()


def ahead(seconds):
    """Sets the wall clock to this offset from the right time."""
    time.clock_settime(time.CLOCK_REALTIME, BEGAN[0] + time.monotonic() -
                       BEGAN[1] + seconds)


class Watch(Meanwhile):
    """Records the leader that the managers report, within a with statement."""

    def __init__(self, c):
        super().__init__()
        self.c, self.seen = c, []

    def run(self):
        while not self.done.wait(0.1):
            for m in self.c.hosts[:3]:
                try:
                    leads = [n["ID"] for n in m.nodes().values() if
                             (n.get("ManagerStatus") or {}).get("Leader")]
                except (OSError, ValueError):
                    continue
                if leads and leads[0] not in [who for _, who in
                                              self.seen[-1:]]:
                    self.seen.append((time.monotonic(), leads[0]))


def moment(text):
    """Parses a time in a certificate: YYMMDDHHMMSSZ, or with a year of four
    digits."""
    if len(text) == 13:
        text = ("20" if text < "50" else "19") + text
    return calendar.timegm(time.strptime(text, "%Y%m%d%H%M%SZ"))


def dates(h):
    """Returns the start and the end of the validity of a manager's
    certificate."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    try:
        with socket.create_connection((h.ip, 2377), 10) as s, \
                tls.wrap_socket(s) as shown:
            der = shown.getpeercert(binary_form=True)
    except OSError:
        return 0, 0
    # The first two times in the certificate are its validity (RFC 5280, 4.1),
    # as UTCTime or GeneralizedTime.
    found = re.findall(rb"\x17\x0d(\d{12}Z)|\x18\x0f(\d{14}Z)", der)
    return tuple(moment((a or b).decode()) for a, b in found[:2])


def is_good(h):
    begin, end = dates(h)
    return begin <= time.time() < end


def running(m):
    return {t["ID"]: t["NodeID"] for t in m.live("w")}


def global_service(c):
    m = c.leader()
    m.swarm("service", "create", "--detach", "--name", "w", "--mode",
            "global", "--restart-delay", "0s", "--stop-grace-period", "1s",
            "swarm/whoami")
    m.wait_running("w", len(c.hosts))
    return running(m)


def test_clock_jumps_cause_no_election():
    """The clock jumps by an hour, a day and ten years in both directions while
    clients write. The leader stays, writes continue, no node is reported as
    down, no task is affected, and soon all managers have a valid certificate.
    """
    with Cluster(managers=3, workers=1) as c:
        before = global_service(c)
        leader = c.leader()
        load = Load(c.hosts[:3], clients=2, timeout=10, pause=0.05)
        with Stalls() as stalls, Watch(c) as watch, load:
            for by in (HOUR, -HOUR, 0, 86400, 0, 10 * YEAR, -10 * YEAR, 0):
                ahead(by)
                so_far = load.acknowledged()
                wait_for(f"writes continue at {by}",
                         lambda n=so_far: load.acknowledged() > n + 20, 20)
                for h in c.hosts[:3]:
                    wait_for(f"{h.name}'s certificate is good at {by}",
                             lambda h=h: is_good(h))
                c.wait_ready()
        ahead(0)
        changes = watch.seen[1:]
        check(all(stalls.before(when) for when, _ in changes),
              f"who led: {watch.seen}; stalls: {stalls.at}")
        load.prove(leader)
        check(running(c.leader()) == before, "no task was touched")
        print(f"# {load.summary()}; {len(stalls.at)} stalls of the guest, "
              f"{len(changes)} changes of the leader")


def test_years_pass_while_hosts_are_off():
    """All certificates have expired when the hosts start again. They are
    renewed, and all nodes return with their identity and tasks. The same holds
    if the certificates, or even their root, are not valid yet."""
    with Cluster(managers=3, workers=1) as c:
        global_service(c)
        ids = {h.id for h in c.hosts}
        for by in (10 * YEAR, -10 * YEAR, 0):
            for h in c.hosts:
                h.power_off()
            ahead(by)
            for h in c.hosts:
                h.boot(wait=False)
            for h in c.hosts:
                wait_for(f"{h.name} answers", h.answers)
            c.wait_ready(c.hosts, by=c.hosts[:3])
            c.wait_converged()
            check(set(c.leader().nodes()) == ids, c.leader().nodes())
            for h in c.hosts[:3]:
                wait_for(f"{h.name}'s is good", lambda h=h: is_good(h))


def test_nodes_that_were_off_while_their_certificate_expired():
    """Certificates are valid for an hour. Running nodes always renew theirs in
    time. A worker and a manager that were off return with expired ones, renew
    them, and work again."""
    with Cluster(managers=3, workers=2) as c:
        c.leader().swarm("update", "--cert-expiry", "1h")
        c.leader().swarm("ca", "--rotate")
        before = global_service(c)
        off = [c.followers()[0], c.hosts[4]]
        there = [h for h in c.hosts[:3] if h not in off]
        for h in off:
            h.power_off()
        for step in range(1, 13):
            ahead(step * HOUR / 2)
            check(all(is_good(h) for h in there), "not one is ever over")
            # They are valid for two hours, and renewed before 1.4 hours have
            # passed.
            for h in there:
                wait_for(f"{h.name}'s is renewed in time", lambda h=h:
                         dates(h)[1] - time.time() > 0.55 * HOUR)
        for h in off:
            h.boot(wait=False)
        for h in off:
            wait_for(f"{h.name} answers", h.answers)
        c.wait_ready(c.hosts, by=c.hosts[:3])
        c.wait_converged()
        check(set(running(c.leader()).values()) == {h.id for h in c.hosts},
              "all do their work")
        for h in c.hosts[:3]:
            wait_for(f"{h.name}'s is good", lambda h=h: is_good(h))
        kept = [t for t, n in before.items() if n not in {h.id for h in off}]
        check(set(kept) <= set(running(c.leader())), "others' tasks stay")
    ahead(0)
