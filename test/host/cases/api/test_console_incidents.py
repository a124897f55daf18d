"""What the web console and the command line say during incidents."""
import json
import os
import time

import data
import routes
from browser import Browser
from cluster import Cluster
from node import check, check_in, long, real_timeouts, wait_for
from shop import Shop, on, service
from test_console import IMAGE, load, shot, shows, visit
from test_ui import Ui, text


def deploy(m, name, **web):
    m.swarm("stack", "deploy", "--detach", "-c", "-", name,
            stdin=json.dumps({"services": {"web": web}}).encode())


def state(b, within):
    return b.run(f"document.querySelector('{within} [data-title=State]')?.innerText") or ""


def is_cut_off(b, selector):
    return b.run(f"""[...document.querySelectorAll({json.dumps(selector)})].some((e) =>
        e.scrollWidth > e.clientWidth || e.getBoundingClientRect().top < 0 ||
        e.getBoundingClientRect().bottom > e.parentElement.getBoundingClientRect().bottom)""")


@long
def test_a_site_that_has_exited_is_down():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        m = routes.prepare(c)
        m.swarm("stack", "deploy", "-c", "-", "shop", stdin=json.dumps({"services": {"web": {
            "image": routes.HOST_IMAGE, "init": True, "volumes": ["/usr:/usr:ro"],
            "entrypoint": ["/usr/bin/sh", "-c", "/usr/bin/python3 -m http.server 80 & "
                           "while [ ! -e /quit ]; do /usr/bin/sleep 0.1; done"],
            "x-routes": ["shop.localhost:80"],
            "deploy": {"restart_policy": {"condition": "on-failure"}}}}}).encode())
        routes.wait_ready(m)
        b.open(ui.address)
        wait_for("it runs", lambda: state(b, "#applications") == "running")
        m.swarm("exec", "shop_web", "/usr/bin/touch", "/quit", ok=None)
        shows(b, "#wrong", "Sites down: shop.localhost.", "exited with 0")
        wait_for("it is down", lambda: state(b, "#applications") == "down")
        check(routes.get(m, "https://shop.localhost").status == 503, "it answers")
        check_in("Sites down: shop.localhost.", m.swarm("status", ok=False))
        shot(b, "exited")
        for view in "stacks", "stacks/shop", "services":
            visit(b, view, "down")
            check(state(b, "#page").startswith("down"), text(b, "#page"))
        check(b.run("$('verdict').hidden") and b.complaints() == [], b.complaints())


@long
def test_a_crash_loop_stays_down():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        m = load(c)
        deploy(m, "shop", image=IMAGE, init=True, command=["sh", "-c", "sleep 2; exit 3"],
               deploy={"restart_policy": {"delay": "1s"}})
        b.open(ui.address)
        shows(b, "#wrong", "keeps failing")
        wait_for("it is down", lambda: state(b, "#applications") == "down")
        seen, counts = set(), set()
        for _ in range(40):  # several crashes
            seen |= {state(b, "#applications"), b.run("serviceNamed('shop_web').state"),
                     m.ask("GET", "/swarm/applications").json()["Applications"][0]["State"]}
            counts.add(b.run("serviceNamed('shop_web').running"))
            time.sleep(0.25)
        check(seen == {"down"} and counts == {0, 1}, (seen, counts))


@long
def test_the_headline_names_every_site_that_is_down():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser(1280, 900) as b:
        m = load(c)
        routes.prepare(c)
        for name, command in ("blog", "exit 3"), ("shop", "exit 0"), ("wiki", "sleep 1000"):
            m.create("--name", name, "--route", f"{name}.localhost:80", "--restart-condition", "none",
                     "--init", IMAGE, "sh", "-c", command, wait=False)
        b.open(ui.address)
        headline = "Sites down: blog.localhost, shop.localhost, wiki.localhost."
        shows(b, "#wrong", "3 problems")
        shows(b, "#problems li", headline)
        for said in text(b, "#wrong"), m.swarm("problems", ok=False), m.swarm("status", ok=False):
            check(said.count("Sites down") == 1 and headline in said, said)
        b.see("no route looks well", "$('summaries').querySelectorAll('[data-title=State] .bad').length === 3")
        b.run("""say($('cluster'), 'production-frankfurt-1');
            $('user').replaceChildren('christopher deployer');
            drawServices = readSession = () => {};
            say($('sum'), '12 failing · 1 of 3 hosts down · 148 running')""")
        for width in 390, 1100, 1240, 1280, 1500:
            b.resize(width, 900)
            shot(b, f"incident-{width}")
            check(not is_cut_off(b, "#sum, #wrong-title, #menu"), width)


@long
@real_timeouts
def test_a_lost_quorum_names_the_frozen_applications_and_leaves_no_advice():
    with Cluster(managers=3) as c, Browser(1280, 900) as b:
        m, *others = c.hosts
        s = Shop(c)
        s.protection = {"x-protect": "failover"}
        data.only_on(c, m, lambda: s.deploy({"db": service(
            0, "rows:/d", start="while sleep 0.1; do echo row >>/d/t; done")}))
        s.protection = {"x-protect": False}
        s.deploy({"db": service(0, "rows:/d", deploy=on(m))}, name="blog")
        data.standby(c, "shop_rows", time.time(), armed=True)
        with Ui(m.host, "--no-open") as ui:
            b.open(ui.address + "#/stacks/shop")
            shows(b, "#page", "used by shop_db")
            for h in others:
                h.power_off()
            shows(b, "#wrong", "no leader", "standby returns: shop.")
            check_in("standby returns: shop.", m.swarm("problems", ok=False))
            wait_for("the task is frozen", lambda: time.time() - os.path.getmtime(
                data.path(m, "shop_rows", "t")) > 3)
            check_in("does not have a leader", m.swarm("volume", "ls", "--all", ok=False, stderr=True))
            b.run("examine()")
            shot(b, "no-quorum")
            b.see("the list of volumes has failed", "listing(VOLUMES).error")
            b.run("drawView()")
            visit(b, "volumes", "does not have a leader")
            visit(b, "")
            check_in("force-new-cluster", text(b, "#doctor"))
            for h in others:
                h.boot()
            shows(b, "#doctor", "3 hosts checked")
            check("force-new-cluster" not in text(b, "body"), text(b, "body"))
            check(b.complaints() == [], b.complaints())
