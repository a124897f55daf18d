"""The colours of the web console, for each state that a daemon can report."""
import contextlib
import http.server
import json
import tempfile
import threading
import time

from browser import Browser
from node import check, long
from test_console import shot, shows, visit
from test_ui import EVIL, Server, Ui, click, text

# Whether an element, or one in it, is painted green.
HUES = """window.looksGreen = (e) => [e, ...e.querySelectorAll('*')].some((e) =>
    ['color', 'backgroundColor', 'borderLeftColor'].some((part) => {
        const pen = new OffscreenCanvas(1, 1).getContext('2d');
        pen.fillStyle = getComputedStyle(e)[part];
        pen.fillRect(0, 0, 1, 1);
        const [r, g, b] = pen.getImageData(0, 0, 1, 1).data;
        return g > r + 4 && g > b + 4;
    }))"""
USAGE = {"AgeMs": 900, "CPUPermille": 123, "MemoryBytes": 2**29,
         "Disk": {"Percent": 95, "FreeBytes": 2**30}}
NODES = {
    "up": {"Usage": USAGE}, "late": {"Usage": {**USAGE, "AgeMs": 40000}},
    "down": {"State": "down"}, "unknown": {"State": "unknown"},
    "drained": {"Availability": "drain", "Labels": {EVIL: EVIL}},
    "paused": {"Availability": "pause"},
    "cut-off": {"Role": "manager", "Reachability": "unreachable"}}
# Each has a service and a stack of its name.
TASKS = {
    "good": {},
    **{state: {"State": state} for state in (
        "new", "pending", "assigned", "accepted", "preparing", "ready", "starting",
        "complete", "shutdown", "failed", "rejected", "orphaned", "remove")},
    "failed-before": {"State": "failed", "Wanted": False, "Current": False},
    "unplaced": {"State": "pending", "Node": ""},
    "unhealthy": {"Health": "unhealthy"}, "unproved": {"Health": "starting"},
    "frozen": {"Message": "paused"}, "stopping": {"Wanted": False},
    "lost": {"Node": "down"}, "unsure": {"Node": "unknown"}, "removed": {"Node": "gone"},
    "job-done": {"State": "complete"}, "job-waits": {"State": "pending"},
    "job-failed": {"State": "failed"}, "stopped": {}}
SERVICES = {**{name: {"Mode": "replicated-job"} if "job" in name else {} for name in TASKS},
            "stopped": {"Stopped": True},
            "zero": {"Replicas": 0}, "nowhere": {"Mode": "global", "Replicas": 0}}
STATES = {"complete": "finished", "unhealthy": "degraded", "stopped": "stopped", "zero": "stopped",
          "nowhere": "stopped", "job-done": "finished", "job-waits": "idle", "job-failed": "idle"}
URLS = ["https://a.test/x", "javascript:alert(1)", "https://*.a.test", EVIL]
ANSWERS = {
    "/swarm/overview": {
        "Index": 1,
        "States": {name: STATES.get(name, "down") for name in SERVICES if name != "good"},
        "Nodes": [{"ID": name, "Name": name, "Role": "worker", "State": "ready",
                   "Availability": "active", "NanoCPUs": 10**9, "MemoryBytes": 2**30,
                   **more} for name, more in NODES.items()],
        "Services": [{"ID": name, "Name": name, "Stack": name, "Mode": "replicated",
                      "Replicas": 1, "Ports": [], **more} for name, more in SERVICES.items()],
        "Tasks": [{"ID": "t-" + name, "Service": name, "Slot": 1, "Node": "up",
                   "State": "running", "Wanted": True, "Current": True, "Made": 1,
                   "SinceMs": int(time.time() * 1000), **more} for name, more in TASKS.items()]},
    "/info": {"Name": EVIL},
    "/routes": [{"URL": url, "Service": "good", "State": "down"} for url in URLS]}


class Daemon(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *args):  # pylint: disable=arguments-differ
        pass

    def do_GET(self):
        self.server.awake.wait()
        path = self.path.split("?")[0]
        found = next((v for k, v in ANSWERS.items() if path.endswith(k)), None)
        lines = found if path.endswith("/doctor") and found else [found or {"message": "page not found"}]
        body = "".join(json.dumps(x) + "\n" for x in lines).encode()
        self.send_response(503 if self.server.broken else 200 if found else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@contextlib.contextmanager
def console():
    with tempfile.TemporaryDirectory() as top, Server(top + "/s", Daemon) as server:
        server.broken, server.awake = False, threading.Event()
        server.awake.set()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            with Ui(f"unix://{top}/s", "--no-open") as ui, Browser(1280, 1000) as b:
                b.open(ui.address)
                b.see("the tasks", "document.querySelectorAll('.task').length")
                b.run(HUES)
                yield server, b
                check(b.complaints() == [], b.complaints())
        finally:
            server.awake.set()
            server.shutdown()


def green(b, selector):
    """Returns the first words of the elements that look green."""
    return sorted(b.run(f"""[...document.querySelectorAll({json.dumps(selector)})]
        .filter(looksGreen).map((e) => e.innerText.trim().split(/[\\s.]/)[0])"""))


def paint_all_green(b):
    """Any service can get that hue."""
    b.run("""for (const s of services.values()) {
        s.hue = 150;
        s.row.firstChild.style.setProperty('--hue', 150);
    }
    tasks.forEach((t) => drawBox(t.data, t.box))""")


@long
def test_only_what_runs_looks_green():
    with console() as (_, b):
        paint_all_green(b)
        for dark in False, True:
            b.paint(dark)
            b.run("location.hash = ''")
            shows(b, "#summaries", "a.test")
            shot(b, f"states-{dark}")
            for selector in ".task", "#services li":
                check(green(b, selector) == ["good"], green(b, selector))
            for view, word, wanted in (
                    ("services", "scaled to 0", ["good"]), ("stacks", "scaled to 0", ["good"]),
                    ("hosts", "cut-off", ["late", "up"]), ("hosts/up", "stopping", ["good"]),
                    ("hosts/down", "unreachable", []), ("hosts/unknown", "unsure.1", [])):
                visit(b, view, word)
                check(green(b, "#page tbody tr") == wanted, (view, green(b, "#page tbody tr")))
        visit(b, "services/complete", "finished")
        check(not b.run("$('page').querySelector('.bad, .warn:not(p)')"), "an init container counts as missing")
        for name in TASKS:
            b.run(f"show('t-{name}')")
            check(bool(green(b, "#panel")) == (name == "good"), name)


@long
def test_nothing_looks_green_without_news():
    with console() as (server, b):
        paint_all_green(b)
        for view in "", "services":
            b.run(f"location.hash = '#/{view}'")
            for fails in (lambda: setattr(server, "broken", True)), server.awake.clear:
                b.see("a green one", "looksGreen(document.querySelector('main'))")
                fails()
                b.see("no green", "!looksGreen(document.querySelector('main'))", 12)
                shot(b, "no-news")
                server.broken = False
                server.awake.set()


@long
def test_old_and_missing_numbers_look_so():
    with console() as (_, b):
        cards = b.run("""Object.fromEntries([...nodes].map(([name, n]) => [name,
            [n.meters.innerText.replace(/\\s+/g, ' '),
             n.meters.querySelectorAll('.unsure').length]]))""")
        check(cards["up"] == ["CPU 12% Memory 50% Disk 95%", 0], cards)
        check(cards["late"] == [cards["up"][0] + " measured 40 seconds ago", 3], cards)
        check(cards["down"] == ["CPU – Memory – Disk –", 3], cards)


@long
def test_names_stay_text_and_only_web_addresses_are_links():
    with console() as (_, b):
        shows(b, "#cluster", EVIL)
        visit(b, "hosts/drained", EVIL)
        for view in "routes", "stacks/good", "services/good":
            visit(b, view, *URLS)
            links = b.run("[...$('page').querySelectorAll('a:not([href^=\"#\"])')].map((a) => a.href)")
            check(set(links) == {URLS[0]}, links)
        b.run("location.hash = '#/routes'")
        click(b, "the last route", "#page tr:last-child .act", "maintenance")
        click(b, "the confirmation", "#confirm")
        shows(b, "#action-result", "may not run that command")
        check(b.run("document.images.length") == 1, text(b, "body"))


@long
def test_a_problem_of_the_doctor_ends_although_no_host_has_changed():
    """After a lost quorum, a host is ready long before it has reconnected."""
    ANSWERS["/swarm/doctor"] = [{"Level": "problem", "Check": "nodes", "Text": "it was not checked"},
                                {"Summary": {"Examined": 6, "Problems": 1}}]
    with console() as (_, b):
        shows(b, "#findings", "it was not checked")
        ANSWERS["/swarm/doctor"] = [{"Summary": {"Examined": 7, "Problems": 0}}]
        shows(b, "#doctor", "7 hosts checked")
        check(text(b, "#findings") == "", text(b, "#findings"))
