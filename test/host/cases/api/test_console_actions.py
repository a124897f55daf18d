"""The dialogs of the web console do what they say."""
import json
import socket

import backups
import data
from browser import Browser
from cluster import Cluster
from node import Node, check, check_in, long, wait_for
from shop import Shop, service
from test_console import IMAGE, act, ask, confirm, load, shot, shows, spec_of, visit
from test_ui import Ui, click, start, text


def replicas(n, name="box"):
    return spec_of(n, name)["Mode"]["Replicated"]["Replicas"]


def buttons(b, within="#page"):
    return b.run(f"[...document.querySelectorAll('{within} .act')].map((e) => e.innerText.slice(0, -2))")


def double_click(b, selector):
    x, y = b.run(f"""(() => {{
        const r = document.querySelector({json.dumps(selector)}).getBoundingClientRect();
        return [r.x + r.width / 2, r.y + r.height / 2];
    }})()""")
    for count in 1, 2:
        for kind in "mousePressed", "mouseReleased":
            b.send("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count)


def test_a_command_runs_although_its_connection_is_closed():
    with Node() as n, Ui(n.host, "--no-open") as ui:
        start(n)
        for count in 0, 2, 1:
            with socket.create_connection(("127.0.0.1", ui.port)) as s:
                s.sendall(f"POST /{ui.token}/command?service+scale+box={count} HTTP/1.1\r\n"
                          "Host: localhost\r\nOrigin: http://localhost\r\n\r\n".encode())
            wait_for("the command", lambda count=count: replicas(n) == count)


@long
def test_an_action_outlasts_its_dialog_and_its_tab():
    def scale(count):
        ask(b, "Scale", f"swarm service scale box={replicas(n)}")
        b.type(str(count))

    with Node() as n, Ui(n.host, "--no-open") as ui, Browser() as b:
        start(n)
        n.swarm("service", "update", "--update-monitor", "1s", "box")
        b.open(ui.address + "#/services/box")
        scale(2)
        double_click(b, "#confirm")
        check(b.run("$('action').open"), "the second click has closed the dialog")
        shows(b, "#action-result", "Done")
        click(b, "the end", "#cancel")

        scale(3)
        b.run("$('confirm').click(); $('cancel').click()")
        ask(b, "Restart", "swarm service update --force box")
        shows(b, "#outcomes", "Done", "swarm service scale box=3")
        check(replicas(n) == 3 and not text(b, "#action-result") + text(b, "#action-output"),
              text(b, "#action"))
        click(b, "the end", "#cancel")

        ask(b, "Restart", "swarm service update --force box")
        n.stop()
        b.run("$('confirm').click(); $('cancel').click()")
        shows(b, "#outcomes", "failed", "--force box", "Cannot connect")
        shot(b, "outcomes")
        n.start()

        scale(1)
        check(b.complaints() == [], b.complaints())
        b.run("$('confirm').click(); location.href = 'about:blank'")
        wait_for("the action of the closed page", lambda: replicas(n) == 1)


@long
def test_scaling_to_zero_invalid_numbers_and_the_back_button():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        s = Shop(c, is_protected=False)
        s.deploy({"web": service(0)})
        b.open(ui.address + "#/stacks/shop")
        visit(b, "services/shop_web", "Scale")
        ask(b, "Scale", "swarm service scale shop_web=1")
        b.type("3")
        shows(b, "#action", "Starts 2 more tasks")
        b.type(".5")
        shows(b, "#action-effect", "Enter a whole number")
        check(b.run("$('confirm').disabled") and "shop_web=" not in text(b, "#action"), text(b, "#action"))
        b.run("history.back()")
        b.see("the dialog is closed", "here.view === 'stacks' && !$('action').open")

        visit(b, "services/shop_web", "Scale")
        ask(b, "Scale", "swarm service scale shop_web=1")
        b.type("0")
        confirm(b)
        visit(b, "stacks/shop", "scaled to 0")
        check("Stop" not in buttons(b), buttons(b))
        act(b, "Start", "swarm service scale shop_web=1")
        shows(b, "#page", "1/1", "Stop")
        check("Start" not in buttons(b) and b.complaints() == [], (buttons(b), b.complaints()))


@long
def test_scaling_warns_of_a_second_writer():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        Shop(c, is_protected=False).deploy({
            "db": service(0, "rows:/d"), "reader": service(0, "rows:/d:ro"),
            "worker": service(0, "files:/d", labels={"swarm.shared-writes": "true"})})
        b.open(ui.address)
        for name in "db", "reader", "worker":
            visit(b, f"services/shop_{name}", f"shop_{name}.1")
            ask(b, "Scale", f"swarm service scale shop_{name}=1")
            b.type("2")
            shows(b, "#action-effect", "Starts 1 more task")
            warns = "write to the same volume" in text(b, "#action-effect")
            check(warns == (name == "db") == b.run("$('action').matches('.interrupts')"), text(b, "#action"))


@long
def test_a_rollback_names_its_target():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        s = Shop(c, is_protected=False)
        s.version(1)
        s.version(2)
        b.open(ui.address + "#/services/shop_web")
        act(b, "Restart", "swarm service update --force shop_web")
        visit(b, "stacks/shop", "succeeded")
        changes = ask(b, "Roll back", "swarm stack rollback --expect PLAN shop")
        check("last deployment" not in text(b, "#action-effect"), text(b, "#action"))
        target = next(n for n in (1, 2) if f" to revision {n}." in changes)
        confirm(b)
        check_in(f"sleep 100{target}", json.dumps(spec_of(s.m, "shop_web")))


@long
def test_a_failed_deployment_is_cleared_and_marked():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        s = Shop(c, is_protected=False)
        for version, start_with in (1, ""), (2, "exit 3"):
            web = service(version, start=start_with, deploy={"update_config": {}})
            s.m.swarm("up", "-p", "shop", "-f", s.file({"web": web}), ok=not start_with)
        b.open(ui.address + "#/stacks/shop")
        shows(b, "#wrong", "failed to deploy", "Keep this version")
        shows(b, "#page", "back to 1")
        shot(b, "failed-deployment")
        before = s.m.wait_running("shop_web", 1)[0]["ID"]
        changes = ask(b, "Roll back", "swarm stack rollback --expect PLAN --to 2 shop", "#page td")
        for said in changes, text(b, "#action-effect"):
            check_in("Revision 2 failed", said)
        click(b, "the end", "#cancel")
        act(b, "Keep this version", "swarm stack rollback --expect PLAN shop", within="#wrong")
        shows(b, "#verdict", "No problems")
        check([t["ID"] for t in s.m.live("shop_web")] == [before], "a task was replaced")

        s.m.create("--name", "box", "--init", "--update-failure-action", "rollback", "--update-monitor", "1s",
                   "--rollback-monitor", "1s", "--entrypoint", "sh", data.IMAGE, "-c", "sleep 1000")
        s.m.swarm("service", "update", "--args", "-c 'exit 3'", "box", ok=False)
        visit(b, "services/box")
        act(b, "Keep this version", "swarm service update box", within="#wrong")
        b.see("no banner", "$('wrong').hidden")
        check(b.complaints() == [], b.complaints())


@long
def test_the_restart_of_a_crash_loop_fails():
    """Each task outlasts the update's monitoring, and then crashes."""
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        m = load(c)
        m.create("--name", "box", "--init", "--update-monitor", "1s", "--restart-delay", "200ms",
                 IMAGE, "sh", "-c", "sleep 4; exit 3", wait=False)
        b.open(ui.address + "#/services/box")
        shows(b, "#wrong", "keeps failing")
        check_in("exited with status 3", act(b, "Restart", "swarm service update --force box", "failed"))


@long
def test_the_list_of_backups_fits_a_phone_and_has_local_times():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser(390, 800) as b:
        s = Shop(c, is_protected=False)
        backups.to_directory(c)
        s.deploy({"db": service(0, "rows:/d")})
        for _ in range(2):
            s.m.swarm("volume", "backup", "shop_rows")
        utc = s.m.swarm("volume", "backups", "--format", "{{.Time}}", "shop_rows").split()[0]
        b.send("Emulation.setTimezoneOverride", timezoneId="Asia/Tokyo")
        b.open(ui.address + "#/volumes/shop_rows")
        ask(b, "List backups", "swarm volume backups --format json --on h1 shop_rows")
        shot(b, "phone-backups")
        check_in(f"{(int(utc[11:13]) + 9) % 24:02}{utc[13:19]}", text(b, "#action-list"))
        check(b.run("""$('action').scrollWidth <= $('action').clientWidth &&
            [...$('action-list').querySelectorAll('td')].every((e) => e.offsetHeight < 30)"""),
              "a cell is wrapped")
