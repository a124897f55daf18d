"""swarm audit: its records, and that they last."""
from node import check, check_in, long, real_timeouts, wait_for
from team import IMAGE, Team, service, tar


@long
@real_timeouts
def test_each_deed_has_its_user_source_and_result():
    with Team(managers=3, workers=1) as c:
        worker, project = c.hosts[3], {"services": {"web": service(deploy={
            "placement": {"constraints": ["node.role==worker"]}})}}
        c.deploy(project)
        c.recorded(User="root", Source="socket", Action="stack deploy", Object="shop",
                   Result="done", Detail="entry 1: shop_default, shop_web")
        ci = c.user("ci", "deployer", "--stack", "shop").go_to(c.followers()[0])
        c.recorded(Action="user add", Object="ci")
        project["services"]["web"]["command"] = ["false"]
        ci.deploy(project, status=1)
        c.recorded(User="ci", Node=ci.at.name, Action="stack deploy", Result="failed",
                   Detail="entry 2")
        ci.ssh("stack rollback shop")
        ci.ssh("exec shop-web-1 true")
        c.recorded(User="ci", Source="ssh 10.9.0.254", Node="h4", Action="exec",
                   Object="shop_web.1.", Result="started")
        ci.ssh("cp - shop-web-1:/tmp", stdin=tar({"a": ""}))
        c.recorded(User="ci", Action="cp to", Detail="/tmp")
        worker.swarm("volume", "create", "spare")
        worker.swarm("volume", "export", "spare")
        c.recorded(User="root", Node="h4", Action="volume create", Object="spare")
        c.recorded(Node="h4", Action="volume export", Object="spare")
        c.hosts[0].swarm("service", "rm", "none", ok=False)
        c.recorded(Action="service rm", Object="none", Result="failed")
        ci.ask("DELETE", "/nodes/%1b%5b2J%0Aroot%09%E2%80%AE%ff")
        check(c.recorded(User="ci", Action="node rm", Result="refused")["Object"]
              == "?[2J?root???", "a user's text is not plain")
        check_in("audit: ci from ssh 10.9.0.254: node rm", ci.at.log())
        check_in("is only for admins", ci.ssh("audit", 1))
        check({r["User"] for r in c.audit("--user", "ci", "--since", "7d")} == {"ci"}, "--user")
        check(not c.audit("--until", "1d"), "--until")
        leader, (other, _) = c.leader(), c.followers()
        before = c.audit()
        leader.swarm("service", "scale", "-d", "shop_web=0")
        leader.power_off()
        worker.swarm("image", "tag", IMAGE, "localhost/other:1", ok=None)  # without a leader
        c.leader([other])
        c.recorded(at=other, Action="service update", Object="shop_web", Node=leader.name)
        c.recorded(at=other, Action="image tag", Node="h4")
        check(c.audit(at=other)[:len(before)] == before, "records have changed")


@long
@real_timeouts
def test_a_flood_pushes_out_only_its_own_refusals():
    with Team() as c:
        m = c.hosts[0]
        c.deploy({"services": {"web": service()}})
        ci = c.user("ci", "deployer", "--stack", "shop")
        ci.ssh("exec shop-web-1 true")
        numbers = iter(range(10 ** 6))

        def is_flooded():
            for _ in range(100):
                ci.ask("DELETE", f"/nodes/{next(numbers):0200}")
            return any(r["User"] == "ci" for r in c.audit("-f", "result=dropped"))
        wait_for("records are dropped", is_flooded, 300)
        check(len(c.audit()) < 1500, "the audit has no bound")
        c.recorded(User="ci", Action="exec")
        c.recorded(User="root", Action="stack deploy")
        m.swarm("volume", "create", "last")  # the flood's records go before this one
        c.recorded(Action="volume create")
        for _ in range(50):
            ci.ask("GET", "/swarm")
        wait_for("they are recorded", lambda: any(r["Repeats"] == "49" for r in c.audit()))
        m.stop()
        m.start()
        check([r["Repeats"] for r in c.audit() if r["Action"] == "cluster inspect"] == ["49"],
              "repeats are not counted")


@long
def test_work_that_goes_on_gets_its_final_result():
    web = service("test ! -e /data/broken && sleep 1000", volumes=["data:/data"], deploy={
        "restart_policy": {"delay": "100ms"}, "update_config": {"monitor": "2s"}})
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        c.deploy({"services": {"web": web}, "volumes": {"data": {}}})
        for words, status in [("restart --stack shop", 0),
                              ("run --rm --stack shop web touch /data/broken", 0),
                              ("run --rm --stack shop web false", 1), ("restart --stack shop", 1),
                              ("stop --stack shop", 0), ("start --stack shop", 1)]:
            ci.ssh("stack " + words, status)
            c.recorded(Action="stack " + words.split()[0], Result="failed" if status else "done")
        m.swarm("service", "create", "--name", "bad", "--restart-delay", "100ms", web["image"],
                "redis --password hunter2", ok=False)
        c.recorded(Action="service create", Object="bad", Result="failed")
        m.swarm("image", "push", web["image"], ok=False)
        c.recorded(Action="image push", Result="failed")
        ann = c.user("ann", "viewer")
        for command in "service ps --no-trunc bad", "problems", "events --since 10m --until 0s":
            check("hunter2" not in ann.ssh(command, None), "a viewer reads a command in: " + command)
