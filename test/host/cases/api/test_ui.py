"""The page that shows the cluster, in a real browser."""
import gzip
import http.client
import http.server
import json
import os
import re
import socketserver
import subprocess
import threading
import time

import images
from browser import Browser
from cluster import Cluster
from node import SWARM, Node, check, check_in, long, real_timeouts, wait_for
from test_remote_api import sshd
from test_volumes import own_run

EVIL = "<img src=x onerror=document.title='hacked'>"


class Ui:
    """swarm ui, as a context manager."""

    def __init__(self, host, *args, **kw):
        self.process = subprocess.Popen(
            [SWARM, "-H", host, "ui", *args],
            stdout=subprocess.PIPE, text=True, **kw)
        self.address = self.process.stdout.readline().strip()
        found = re.fullmatch(r"http://127\.0\.0\.1:(\d+)/([0-9a-f]{32})/",
                             self.address)
        check(found, self.address)
        self.port, self.token = int(found[1]), found[2]

    def __enter__(self):
        return self

    def __exit__(self, *why):
        self.process.terminate()
        self.process.wait(20)
        self.process.stdout.close()

    def ask(self, path, method="GET", **headers):
        """Returns the status and the body."""
        c = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        c.request(method, path, headers=headers)
        got = c.getresponse()
        body = got.read()
        c.close()
        return got.status, body


def text(b, selector):
    return b.run(f"document.querySelector({json.dumps(selector)}).innerText")


def click(b, what, selector, words=""):
    """Waits for an element with these words, and clicks on it."""
    b.see(what, f"""(() => {{
        const e = [...document.querySelectorAll({json.dumps(selector)})].find(
            (e) => e.innerText.replace(/\\s/g, '').includes({json.dumps(words)}));
        if (e) e.click();
        return Boolean(e);
    }})()""")


def logs_and_shell(b):
    click(b, "the task", ".task", "box.1")
    b.see("what it is", "$('view').innerText.includes('busybox')")
    click(b, "the log", "#tabs button", "Log")
    b.see("its log", f"$('view').innerText.includes({json.dumps(EVIL)})")
    check(b.run("document.title").endswith("swarm") and
          not b.run("$('view').querySelectorAll('img').length"), "a log stays text")
    click(b, "the shell", "#tabs button", "Shell")
    b.see("its prompt", "$('view').innerText.includes('#')")
    b.type("echo $((6*7))@$TERM\n")
    b.see("the answer", "$('view').innerText.includes('42@xterm')")
    b.type("busybox stty size\n")
    b.see("its size", "/\\n(2|3|4)\\d \\d{2,3}\\n/.test($('view').innerText)")
    b.type("exit 3\n")
    b.see("its end", "$('view').innerText.includes('exited with code 3')")
    b.key("Escape", 27)
    b.see("the panel is closed", "$('panel').hidden")


def changes(n, b):
    n.swarm("service", "scale", "box=3")
    b.see("the new tasks", "document.querySelectorAll('.task').length === 3")
    b.see("their number", "$('services').innerText.includes('3/3')")
    n.swarm("service", "create", "--detach", "--name", "bad",
            "--restart-condition", "none", "busybox", "sh", "-c", "exit 9")
    click(b, "the failed task", ".task.bad", "bad.1")
    b.see("the reason", "$('view').innerText.includes('non-zero exit (9)')")
    b.see("the problem", "$('problems').innerText.includes('bad.1 failed')")
    n.swarm("service", "rm", "bad", "box")
    b.see("no problem", "$('wrong').hidden")
    b.see("no tasks", "document.querySelectorAll('.task').length === 0")
    b.see("a hint", "$('none').innerText.includes('swarm service create')")


def start(n):
    n.init()
    n.swarm("image", "load", "-i", images.busybox(n.dir))
    n.create("--name", "box", "--stop-grace-period", "100ms", "busybox", "sh",
             "-c", f'echo "{EVIL}"; exec sleep 1000')


@long
def test_page_of_another_host():
    """From a laptop, by ssh."""
    with own_run(), Node() as n, sshd(n) as commands:
        os.symlink(SWARM, commands + "/swarm")
        start(n)
        with Ui("ssh://box", "--no-open") as ui, Browser() as b:
            b.open(ui.address)
            logs_and_shell(b)
            b.open(ui.address + "#/services/box")
            b.see("a command's result", "$('page').innerText.includes('Memory')")
            check(b.complaints() == [], b.complaints())


@long
def test_page_shows_tasks_logs_and_shells():
    with Node() as n:
        start(n)
        with Ui(n.host, "--no-open") as ui, Browser() as b:
            b.open(ui.address)
            b.see("the host", "document.querySelectorAll('.host').length === 1")
            b.see("the checks", "/checked|problem/.test($('progress').innerText)")
            logs_and_shell(b)
            changes(n, b)
            n.create("--name", "box", "busybox", "sh", "-c",
                     f'echo "{EVIL}"; exec sleep 1000')
            click(b, "the task", ".task", "box.1")
            click(b, "the log", "#tabs button", "Log")
            n.stop()
            b.see("the trouble", "$('trouble').innerText.includes("
                  "'Cannot connect to the swarm daemon')")
            n.start()
            b.see("no trouble", "$('trouble').hidden")
            b.see("the log again", f"$('view').innerText.includes("
                  f"{json.dumps(EVIL)})")
            check(b.complaints() == [], b.complaints())


@long
def test_containers_that_end_or_stand_still():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.create("--name", "crash", "--restart-delay", "1h", "busybox", "sh",
                 "-c", "echo the reason; exit 3", wait=False)
        for name, command in (("bad", "exit 1"), ("idle", "sleep 1000")):
            n.docker("run", "-d", "--name", name, "busybox", "sh", "-c",
                     command)
        with Ui(n.host, "--no-open") as ui, Browser() as b:
            b.open(ui.address)
            click(b, "a task that waits", ".task.wait", "crash.1")
            b.run("document.querySelector('.past button').focus();"
                  "drawn = 'old'; drawAbout()")
            b.see("the focus stays",
                  "document.activeElement.matches('.past button')")
            click(b, "the one before", ".past button", "failed")
            click(b, "its log", "#tabs button", "Log")
            b.see("why", "$('view').innerText.includes('the reason')")
            click(b, "a container that failed", ".task.bad", "bad")
            n.docker("pause", "idle")
            b.see("the pause", "Boolean(document.querySelector("
                  "'.task[title^=\"idle, paused\"]'))")
            n.docker("unpause", "idle")
            b.see("its end", "Boolean(document.querySelector("
                  "'.task[title^=\"idle, running\"]'))")
            if "SHOTS" in os.environ:
                b.run("$('close').click()")
                click(b, "a task", ".task", "crash.1")
                time.sleep(0.5)
                b.shot(os.path.join(os.environ["SHOTS"], "ended.png"))
            check(b.complaints() == [], b.complaints())


@long
@real_timeouts
def test_tasks_leave_a_lost_host():
    with Cluster(managers=1, workers=2) as c, Browser() as b:
        m, lost = c.hosts[0], c.hosts[1]
        lost.swarm("image", "load", "-i", images.busybox(c.dir))
        m.create("--name", "box", "--constraint", f"node.hostname=={lost.name}",
                 "--no-resolve-image", "busybox", "sh", "-c",
                 f'echo "{EVIL}"; exec sleep 1000')
        m.create("--name", "web", "--replicas", "6", "swarm/whoami")
        with Ui(m.host, "--no-open") as ui:
            b.open(ui.address)
            b.see("three hosts", "document.querySelectorAll('.host').length === 3")
            logs_and_shell(b)
            lost.power_off()
            b.see("the host is down", f"""[...document.querySelectorAll(
                '.host.away')].some((e) => e.innerText.includes('{lost.name}')
                && e.innerText.includes('down'))""")
            b.see("its tasks are elsewhere", """$('services').innerText.includes(
                '6/6') && document.querySelectorAll('.host:not(.away) .task')
                .length === 6""")
            b.see("what finds no host", "Boolean(document.querySelector("
                  "'.host.queue .task'))")
            check_in("1 of 3 hosts down · 6 running", text(b, "#sum"))
            check_in("?", text(b, ".away:not(.queue) .task"))
            click(b, "it", ".queue .task", "box.1")
            b.see("why", "$('view').innerText.includes('no suitable node')")
            click(b, "another check", "#again:enabled")
            b.see("the lost host, and its remedy", f"""$('problems').innerText
                .includes('swarm node rm {lost.name}')""")
            b.see("the check says it once", f"""$('doctor').textContent
                .includes('{lost.name} is down') &&
                !$('findings').innerText.includes('problem')""")
            if "SHOTS" in os.environ:
                b.shot(os.path.join(os.environ["SHOTS"], "lost.png"))
            b.see("the check has ended", "!$('again').disabled")
            b.run("addFinding({Level: 'problem', Check: 'nodes', Text: 'outdated'})")
            lost.boot()
            b.see("a change of hosts repeats a check that has failed",
                  "!$('findings').innerText.includes('outdated')")
            check(b.complaints() == [], b.complaints())


def test_an_answer_comes_with_the_next_change():
    """Through a manager that does not lead, too."""
    with Cluster(managers=3) as c:
        for n in (c.leader(), c.followers()[0]):
            now = n.ask("GET", "/swarm/overview").json()["Index"]
            found = []
            asks = threading.Thread(target=lambda n=n, now=now: found.append(
                n.ask("GET", f"/swarm/overview?wait=1&since={now}").json()))
            asks.start()
            time.sleep(0.3)
            check(not found, "it waits")
            n.swarm("service", "create", "--detach", "--name", n.name,
                    "--replicas", "0", "swarm/whoami")
            asks.join(20)
            check([s["Name"] for s in found[0]["Services"]] == [n.name], found)


def test_others_get_no_answer():
    with Node() as n:
        n.init()
        with Ui(n.host, "--no-open") as ui:
            own = f"/{ui.token}/"
            for path, status, headers in (
                    (own, 200, {}),
                    (own + "page.js", 200, {}),
                    (own + "api/swarm/overview", 200, {}),
                    ("/", 403, {}),
                    (f"/{'0' * 32}/api/swarm/overview", 403, {}),
                    (own + "api/services", 403, {}),
                    (own + "api/swarm/unlockkey", 403, {}),
                    (own + "api/v1.50/secrets", 403, {}),
                    (own, 403, {"Host": "evil.example"}),
                    (own, 403, {"Origin": "http://evil.example"}),
                    (own + "shell?container=abc", 400, {})):
                got = ui.ask(path, **headers)
                check(got[0] == status, (path, headers, got))
            check(ui.ask(own, "POST")[0] == 405, "only GET")


@long
def test_only_clients_that_ask_get_gzip():
    with Node() as n, Ui(n.host, "--no-open") as ui:
        own = f"/{ui.token}/"
        packed = ui.ask(own, **{"Accept-Encoding": "gzip, br"})[1]
        for refusal in "identity", "gzip;q=0":
            check(ui.ask(own, **{"Accept-Encoding": refusal})[1] ==
                  gzip.decompress(packed), refusal)


def test_a_browser_opens_where_there_is_a_desktop():
    with Node() as n:
        n.init()
        opener = os.path.join(n.dir, "xdg-open")
        with open(opener, "w") as f:
            f.write('#!/bin/sh\necho "$1" >"$0.seen"\n')
        os.chmod(opener, 0o755)
        env = {**os.environ, "DISPLAY": ":7",
               "PATH": n.dir + ":" + os.environ["PATH"]}
        env.pop("SUDO_UID", None)
        with Ui(n.host, env=env) as ui:
            wait_for("the browser", lambda: os.path.exists(opener + ".seen"))
            wait_for("its address", lambda: open(
                opener + ".seen").read().strip() == ui.address)
            # All users can read the address there: only ours may use it.
            check(ui.ask(f"/{ui.token}/")[0] == 200, "its own user")
            other = subprocess.run(
                ["setpriv", "--reuid", "65534", "--clear-groups", "curl", "-s",
                 ui.address], check=False, capture_output=True)
            check(other.returncode > 0 and other.stdout == b"", other)


def test_everybodys_page_only_shows():
    """The built-in image sees the overview, also after the daemon restarted."""
    with Node() as n:
        n.init()
        n.create("--name", "secretive", "--env", "KEY=env-secret", "--label",
                 "auth=label-secret", "swarm/whoami")
        n.create("--name", "page", "--publish", "8080:8080", "swarm/ui")
        spec = json.loads(n.swarm("service", "inspect", "page"))[0]["Spec"]
        check(spec["TaskTemplate"]["Placement"]["Constraints"] ==
              ["node.role==manager"], spec)
        host = "http://127.0.0.1:8080"

        def get(path):
            return subprocess.run(
                ["curl", "-s", "-w", "%{http_code}", host + path], check=False,
                capture_output=True, text=True).stdout
        for restarted in (False, True):
            if restarted:
                n.stop()
                n.start()
            got = wait_for("the overview", lambda: (
                lambda text: text.endswith("200") and text)(
                    get("/api/swarm/overview")))
            check_in('"Name":"secretive"', got)
            check("secret\"" not in got, got)
        for path in ("/api/swarm/doctor", "/api/swarm/problems",
                     "/api/tasks/x/logs", "/api/nodes", "/api/events",
                     "/api/services/secretive/logs"):
            check(get(path).endswith("403"), path)
        with Browser() as b:
            b.open(host)
            click(b, "a task", ".task", "secretive.1")
            check(b.run("$('tabs').hidden && $('doctor').hidden"), "read only")
            b.open(host + "/#/services/secretive")
            b.see("its view", "$('page').innerText.includes('secretive.1')")
            check(b.run("$('page-log').hidden && $('menu').children.length === 4"
                        " && !$('page').querySelector('.act, figure')"), "no more")
            check(b.complaints() == [], b.complaints())
        n.swarm("service", "rm", "page", "secretive")


def test_a_mount_of_the_overview_gives_nothing_else():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.create("--name", "box", "--mount", "type=bind,src="
                 "/run/swarm/overview.sock,dst=/o", "busybox", "sleep", "1000")
        pid = n.live("box")[0]["Status"]["ContainerStatus"]["PID"]
        for path, status in (("/swarm/overview", 200), ("/nodes", 404),
                             ("/swarm/unlockkey", 404), ("/info", 404)):
            got = subprocess.run(
                ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}",
                 "--unix-socket", f"/proc/{pid}/root/o", "http://x" + path],
                check=False, capture_output=True, text=True).stdout
            check(got == str(status), (path, got))
        n.swarm("service", "rm", "box")


class Many(http.server.BaseHTTPRequestHandler):
    """A daemon with 1,000 tasks on 50 hosts. In each answer after the first,
    one task has changed."""
    protocol_version = "HTTP/1.1"
    index = 1

    def log_message(self, *args):  # pylint: disable=arguments-differ
        pass

    def address_string(self):
        return ""

    @staticmethod
    def task(i, state="running"):
        return {"ID": f"task{i}", "Service": "s", "Slot": i + 1,
                "Node": f"n{i % 50}", "State": state, "Wanted": True,
                "Current": True, "Made": 1, "SinceMs": 0}

    def do_GET(self):
        first = "since" not in self.path
        tasks = [self.task(i) for i in range(1000)] if first else \
            [self.task(7, "running" if self.index % 2 else "starting")]
        Many.index += 1
        body = json.dumps({
            "Nodes": [{"ID": f"n{i}", "Name": f"host{i}", "Role": "worker",
                       "State": "ready", "Availability": "active",
                       "NanoCPUs": 10**9, "MemoryBytes": 2**30}
                      for i in range(50)],
            "Services": [{"ID": "s", "Name": "web", "Mode": "replicated",
                          "Replicas": 1000, "Ports": []}] if first else [],
            "Tasks": tasks, "Index": self.index}).encode()
        self.send_response(200 if "overview" in self.path else 503)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True


def test_of_a_thousand_tasks_only_what_changed_is_drawn(tmp="/run/swarm-many"):
    with Server(tmp, Many) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            with Ui("unix://" + tmp, "--no-open") as ui, Browser() as b:
                b.open(ui.address)
                b.see("all tasks",
                      "document.querySelectorAll('.task').length === 1000")
                b.run("""window.touched = [];
                    new MutationObserver((list) => touched.push(...new Set(list.map((m) =>
                        (m.target.closest ? m.target : m.target.parentElement)
                        .closest('.task, .host, li, header, #panel')
                        ?.dataset.id).filter(Boolean)))).observe(document.body, {subtree: true,
                        childList: true, characterData: true, attributes: true});""")
                b.see("eight changes are drawn", "touched.length >= 8")
                touched = b.run("[...new Set(touched)]")
                check(touched == ["task7"], touched)
                check_in("1000", text(b, "#services"))
        finally:
            server.shutdown()
            os.unlink(tmp)
