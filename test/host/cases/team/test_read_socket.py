"""The socket that only reads, also with the real Traefik and Prometheus."""
import json
import os
import urllib.request

import frozen
import images
import routes
from node import REPO, Skipped, Unix, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows
from team import IMAGE, Team, service

TRAEFIK = os.path.realpath(REPO + "/build/deps/traefik/bin/traefik")
PAGE = "echo a_metric 1 >/tmp/metrics; exec httpd -f -h /tmp"
ON_WORKER = {"placement": {"constraints": ["node.role==worker"]}}


def reader(program, *args, **more):
    return {"image": "localhost/libraries:1", "entrypoint": ["/program", *args],
            "labels": {}, "stop_grace_period": "0s",
            "volumes": ["/var/run/docker.sock:/var/run/docker.sock:ro", program + ":/program:ro"],
            "deploy": {"placement": {"constraints": ["node.role==manager"]}}, **more}


def check_no_refusal(c):
    refused = c.audit("-f", "result=refused")
    check(not refused, f"a program needs more than the socket gives: {refused}")


@long
def test_traefik_finds_services_and_containers():
    def labels(name):
        return {"traefik.enable": "true", f"traefik.http.routers.{name}.rule": f"Host(`{name}.test`)",
                f"traefik.http.services.{name}.loadbalancer.server.port": "80"}

    if not os.path.exists(TRAEFIK):
        raise Skipped("apps", 'it needs the Traefik that "etc/deps.sh apps" installs')
    with Team(managers=1, workers=1) as c:
        m = c.hosts[0]
        routes.load(c, "localhost/libraries:1", lambda top: images.libraries("/bin/true", top))
        project = {"services": {
            "traefik": reader(TRAEFIK, "--global.checknewversion=false", "--entrypoints.web.address=:80",
                              "--providers.swarm.exposedbydefault=false",
                              "--providers.docker.exposedbydefault=false", ports=["80:80"]),
            "one": service(PAGE, deploy={"labels": labels("one"), **ON_WORKER})}}
        project["services"]["traefik"]["labels"]["swarm.socket-scope"] = "cluster"
        c.deploy(project)
        routes.wait_status(m, "http://one.test/metrics")
        project["services"]["two"] = service(PAGE, labels=labels("two"), deploy=ON_WORKER)
        c.deploy(project)  # an event tells of it
        routes.wait_status(m, "http://two.test/metrics")
        check_no_refusal(c)


@long
def test_prometheus_finds_its_targets():
    def targets():
        try:
            with urllib.request.urlopen(f"http://{m.ip}:9090/api/v1/targets", timeout=5) as f:
                found = json.load(f)["data"]["activeTargets"]
        except OSError:
            return None
        is_up = any(t["health"] == "up" and t["scrapePool"] == "tasks" for t in found)
        return is_up and {t["scrapePool"] for t in found} >= set(jobs) and found

    socket = {"host": "unix:///var/run/docker.sock", "refresh_interval": "1s"}
    jobs = {role: {"dockerswarm_sd_configs": [{**socket, "role": role}]}
            for role in ("services", "tasks", "nodes")} | {"containers": {"docker_sd_configs": [socket]}}
    settings = {"global": {"scrape_interval": "1s"},
                "scrape_configs": [{"job_name": k, **v} for k, v in jobs.items()]}
    with Team(managers=1, workers=1) as c:
        m = c.hosts[0]
        routes.load(c, "localhost/libraries:1", lambda top: images.libraries("/usr/bin/prometheus", top))
        c.deploy({"services": {
            "prometheus": reader("/usr/bin/prometheus", "--config.file=/p", "--storage.tsdb.path=/data",
                                 ports=["9090:9090"], configs=["p"]),
            "web": service(PAGE, deploy={"labels": {"prometheus-job": "web"}, **ON_WORKER})},
                  "configs": {"p": {"content": json.dumps(settings)}}})
        check_in("__meta_dockerswarm_service_label_prometheus_job",
                 json.dumps(wait_for("each job has targets", targets)))
        check_no_refusal(c)


def status_at(m, name, path, request):
    pid = m.outer_pid(m.live(name)[0]["Status"]["ContainerStatus"]["PID"])
    http = Unix(f"/proc/{pid}/root{path}")
    http.request("GET", request)
    status = http.getresponse().status
    http.close()
    return status


def test_the_socket_is_full_access_only_where_that_is_meant():
    read, full = {"swarm.socket": "read"}, {"swarm.socket": "swarm"}
    with Team() as c:
        m = c.hosts[0]
        run = m.dir + "/run"
        cases = {"root": ("/:/m:ro", {}, f"/m{run}/swarm.sock", 403),
                 "above": (f"{m.dir}:/m:ro", {}, "/m/run/swarm.sock", 403),
                 "folder": (f"{run}:/m:ro", read, "/m/swarm.sock", 403),
                 "file": (f"{run}/swarm.sock:/m", read, "/m", 403),
                 "named": (f"{run}/swarm.sock:/m", {}, "/m", 200),
                 "meant": (f"{m.dir}:/m:ro", full, "/m/run/swarm.sock", 200),
                 "ro": ("/var/run/docker.sock:/m:ro", {}, "/m", 403),
                 "ro-file": (f"{run}/swarm.sock:/m:ro", {}, "/m", 403),
                 "ro-folder": (f"{run}:/m:ro", {}, "/m/swarm.sock", 403),
                 "logs": ("/run/docker.sock:/m", {"swarm.socket": "logs"}, "/m", 403),
                 "ro-meant": ("/run/docker.sock:/m:ro", full, "/m", 200),
                 "beside": (f"/run/docker.sock:/s:ro {m.dir}:/m:ro", {}, "/m/run/swarm.sock", 403)}
        c.deploy({"services": {name: service(volumes=x[0].split(), labels=x[1]) for name, x in cases.items()}})
        for name, (_, _, path, status) in cases.items():
            check(status_at(m, "shop_" + name, path, "/swarm") == status, name)
            check(status_at(m, "shop_" + name, path, "/services") == 200, name)
        logs = f"/containers/{m.live('shop_root')[0]['Status']['ContainerStatus']['ContainerID']}/logs?stdout=1"
        for name, request, status in (("ro", logs, 200), ("logs", logs, 200),
                                      ("ro-file", "/services/shop_root/logs?stdout=1", 200),
                                      ("file", logs, 403), ("ro", "/swarm/unlockkey", 403),
                                      ("ro", "/secrets", 403), ("ro", "/configs", 403)):
            check(status_at(m, "shop_" + name, "/m", request) == status, f"{name}: {request}")
        for wrong in ({"deploy": {"labels": read}}, {"labels": {"swarm.socket": "ro"}},
                      {"labels": {"swarm.soket": "read"}}, {"labels": {"swarm.alow.80": "10.0.0.0/8"}}):
            check_in("would not restrict access", c.deploy({"services": {"a": service(**wrong)}}, "new", ok=False))
        check_in("would not restrict access", m.swarm("run", "-l", "swarm.socket=ro", IMAGE, "true", ok=False))


@long
def test_a_log_viewer_reads_other_hosts_but_no_credentials():
    def get(request):
        http = Unix(f"/proc/{pid}/root/s")
        http.request("GET", request)
        answer = http.getresponse()
        text = answer.read().decode(errors="replace")
        http.close()
        check(answer.status == 200, f"{request}: {text}")
        return text

    with Team(managers=1, workers=1) as c:
        m = c.hosts[0]
        c.deploy({"services": {"web": service("echo a-line; exec sleep 1d # a-password",
                                              environment=["KEY=a-password"], deploy=ON_WORKER)}})
        viewer = m.swarm("run", "-d", "-l", "swarm.socket-scope=cluster", "--constraint", "node.role==manager",
                         "-v", "/var/run/docker.sock:/s:ro", IMAGE, "sleep", "1d").strip()
        pid = m.outer_pid(int(m.swarm("inspect", "-f", "{{.State.Pid}}", viewer)))
        web = m.live("shop_web")[0]["Status"]["ContainerStatus"]["ContainerID"]
        check_in("a-line", get(f"/containers/{web}/logs?stdout=1"))
        for request in ("/info", "/containers/json?all=1", f"/containers/{web}/json", "/services", "/tasks",
                        "/nodes", f"/containers/{web}/stats?stream=0"):
            check(not any(word in get(request) for word in ("a-password", "SWMTKN")), request)


def service_with_the_socket_label(c):
    c.hosts[0].swarm("service", "create", "-d", "--name", "proxy", "--label", "swarm.socket=read", "swarm/whoami")


@long
@follows("guard-ignored")
@real_timeouts
def test_a_label_that_an_earlier_release_took_is_a_problem():
    with frozen.cluster("0.4.0", service_with_the_socket_label) as (c, _):
        m = c.hosts[0]
        m.swarm("service", "scale", "-d", "proxy=2")
        with by_hand(m, "guard-ignored", "fix the label"):
            m.swarm("service", "update", "-d", "--container-label-add", "swarm.socket=read", "proxy")
