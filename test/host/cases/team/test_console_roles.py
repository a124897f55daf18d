"""The web console of a viewer and of a deployer, through the real sshd."""
import json

import routes
from browser import Browser
from node import check, long
from team import IMAGE, Team, service
from test_console import act, ask, shows, visit
from test_ui import Ui, click, text

MARKER = "value-of-a-variable"
VIEWS = (("stacks", "db, job, web"), ("services", "https://shop.localhost"),
         ("services/shop_web", "Processor"), ("services/shop_job", "No runs yet"),
         ("hosts", "Memory"), ("hosts/h1", "shop_db.1", " free"),
         ("volumes", "used by shop_db"), ("routes", "ready"), ("jobs", "No runs yet"),
         ("events", "service create"), ("checks", "proved"),
         ("stacks/shop", "new prices", "1.1", "restore test", "used by shop_db"))


def project(version):
    return {"x-protect": False, "volumes": {"data": {}}, "services": {
        "web": {"image": "swarm/whoami", "x-routes": ["shop.localhost:80"]},
        "db": service("echo started; sleep 1000", volumes=["data:/data"],
                      environment={"KEY": f"{MARKER}-{version}"}),
        "job": {"image": IMAGE, "command": ["sh", "-c", ":"], "deploy": {
            "mode": "replicated-job", "labels": {"swarm.schedule": "0 3 1 1 *"}}}}}


def open_shop(c):
    m = routes.prepare(c)
    c.deploy({"services": {"vault": service()}}, "bank")
    c.deploy(project(1))
    m.swarm("stack", "point", "create", "shop")
    c.deploy(project(2), "shop", "-m", "new prices")
    routes.wait_ready(m)


def tour(b):
    """Returns the buttons of all views. None has an error, or a foreign stack."""
    found = set()
    shows(b, "#applications", "shop", "https://shop.localhost")
    check("bank" not in text(b, "body"), text(b, "body"))
    for view, *words in VIEWS:
        visit(b, view, *words)
        b.see("all lists", "[...lists].every(([line, l]) => !may(line) || l.rows || l.error)")
        b.run("drawView()")  # a list is drawn a frame after its answer
        check(not b.run("document.querySelectorAll('#page p.warn').length") and
              "bank" not in text(b, "body"), text(b, "body"))
        found.update(b.run("[...document.querySelectorAll('.act')].filter("
                           "(e) => e.offsetParent).map((e) => e.innerText.slice(0, -2))"))
    check(b.run("$('doctor').hidden") and b.complaints() == [], b.complaints())
    return found


def open_log(b):
    visit(b, "services/shop_db", "shop_db.1")
    shows(b, "#page-log", "started")
    click(b, "the task", "#page .link", "shop_db.1")
    click(b, "its log", "#tabs button", "Log")
    shows(b, "#view", "started")


def refuses(ui, *paths):
    for path in paths:
        status, body = ui.ask(
            f"/{ui.token}/{path}", "POST" if path.startswith("command") else "GET",
            Origin=f"http://127.0.0.1:{ui.port}", Upgrade="websocket",
            **{"Sec-WebSocket-Key": "k"})
        check(status == 403 and "The role" in json.loads(body)["message"], (path, body))


@long
def test_a_viewer_sees_its_stack_and_changes_nothing():
    with Team() as c:
        open_shop(c)
        ann = c.user("ann", "viewer", "--stack", "shop")
        with Ui(ann.url, "--no-open", env=ann.env) as ui, Browser(1280, 1100) as b:
            b.open(ui.address)
            shows(b, "#user", "ann viewer")
            check(tour(b) == {"Changes"}, "a viewer has buttons")
            changes = ask(b, "Changes", "swarm stack history shop 2")
            check("environment[KEY]" in changes and MARKER not in changes, changes)
            click(b, "the end", "#cancel")
            open_log(b)
            check("Shell" not in text(b, "#tabs"), "a viewer has a shell")
            refuses(ui, "command?service+scale+shop_web=0", "command?stack+stop+--stack+shop",
                    "command?stack+rollback+--dry-run+shop", "shell?container=abc",
                    "api/swarm/doctor")
            c.hosts[0].swarm("user", "rm", "ann")
            b.see("the end of her access", "!$('trouble').hidden")


@long
def test_a_deployer_changes_its_stack_and_no_host():
    with Team() as c:
        open_shop(c)
        ci = c.user("ci", "deployer", "--stack", "shop")
        with Ui(ci.url, "--no-open", env=ci.env) as ui, Browser(1280, 1100) as b:
            b.open(ui.address)
            shows(b, "#user", "ci deployer")
            found = tour(b)
            check(found == {"Begin maintenance", "Changes", "Create restore point", "Restart",
                            "Roll back", "Roll back with data", "Run", "Scale", "Stop"}, found)
            act(b, "Begin maintenance", "swarm route maintenance on shop.localhost")
            act(b, "End maintenance", "swarm route maintenance off shop.localhost")
            act(b, "Roll back", "swarm stack rollback --expect PLAN shop")
            act(b, "Roll back with data", "swarm stack rollback --expect PLAN --with-data --to 1.1 shop")
            act(b, "Create restore point", "swarm stack point create shop")
            act(b, "Stop", "swarm stack stop --stack shop")
            act(b, "Start", "swarm stack start --stack shop")
            visit(b, "services/shop_job", "Run")
            act(b, "Run", "swarm service run shop_job")
            visit(b, "services/shop_db", "Restart")
            act(b, "Scale", "swarm service scale shop_db=1")
            act(b, "Restart", "swarm service update --force shop_db")
            act(b, "Roll back", "swarm service rollback --expect PLAN shop_db")
            open_log(b)
            click(b, "the shell", "#tabs button", "Shell")
            shows(b, "#view", "#")
            b.type("echo $KEY\n")
            shows(b, "#view", MARKER + "-1")
            refuses(ui, "command?node+drain+h1",
                    "command?volume+promote+--accept+data:shop_data+shop_data")
