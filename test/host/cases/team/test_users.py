"""Users: their keys on each manager, the check of sshd, and their end."""
import subprocess
import time

from node import check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows
from team import Team, make_key, service


def session(user, command):
    """Starts a command that prints a line, and then continues."""
    p = subprocess.Popen(user.argv(command), stdin=subprocess.PIPE, text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    check_in("began", p.stdout.readline())
    return p


def test_a_key_has_its_role_and_no_shell():
    with Team() as c:
        m = c.hosts[0]
        check("swarm-api" not in m.sh("cat /etc/passwd"), "an account without users")
        ann = c.user("ann", "viewer", "--expires", "90d")
        check_in("ann viewer * in 3 months", " ".join(m.swarm("user", "ls").split()))
        check_in(m.sh("ssh-keygen -lf " + ann.key).split()[1], m.swarm("user", "ls"))
        check_in("h1", ann.ssh("node ls"))
        check_in("h1", ann.swarm("node", "ls"))
        check_in('ann is a viewer, and "node update" is only for admins',
                 ann.ssh("node update --availability drain h1", 1))
        check("uid=" not in ann.ssh("sh -c id", None), "a shell")
        check_in("administratively prohibited",
                 ann.run([*ann.argv("", "-W", "127.0.0.1:22", "-oControlPath=none",
                                    "-oLogLevel=INFO")[:-2]], 255))
        c.recorded(User="ann", Action="node update", Result="refused", Source="ssh 10.9.0.254")
        m.swarm("user", "rm", "ann")
        check_in("was removed", ann.ssh("node ls", 1))  # its login is still open
        ann.end()
        check_in("Permission denied", ann.ssh("node ls", 255))


@long
def test_mistakes_in_user_add_are_named():
    with Team() as c:
        m, ann = c.hosts[0], c.user("ann", "viewer")
        other = make_key(c.dir + "/other")
        for words, why in [
                (f"bob --role viewer --key {c.dir}/other", "a private key"),
                (f"bob --role viewer --key {ann.key}", "user ann already has that key"),
                (f"ann --role viewer --key {other}", "already exists"),
                (f"Bob --role viewer --key {other}", "lowercase letters"),
                (f"root --role viewer --key {other}", "choose another one"),
                (f"bob --key {other}", "--role must be"),
                ("bob --role viewer", "--key is required"),
                (f"bob --role deployer --key {other}", "needs --stack"),
                (f"bob --role admin --stack a --key {other}", "cannot be limited"),
                (f"bob --role viewer --stack= --key {other}", "the value is empty"),
                (f"bob --role viewer --trust db --key {other}", "only apply to deployers"),
                (f"bob --role deployer --stack a,b --trust db --key {other}", "STACK_db"),
                (f"bob --role viewer --expires 2001-01-01 --key {other}", "is in the past"),
                (f"bob --role viewer --expires soon --key {other}", "such as 90d")]:
            check_in(why, m.swarm("user", "add", *words.split(), ok=False))
        check(m.swarm("user", "ls", "-q") == "ann\n", "a refused user exists")
        check_in("no stack shpo yet", m.swarm(
            "user", "add", "bob", "--role=deployer", "--stack=shpo", "--key", other,
            stderr=True))
        keys = "".join(open(make_key(f"{c.dir}/{kind}", "-t", kind)).read()
                       for kind in ("rsa", "ecdsa"))
        m.swarm("user", "add", "eve", "--role=viewer", "--key=-",
                stdin=keys.replace("\n", "\r\n").encode("utf-16"))
        for kind in ("rsa", "ecdsa"):
            check_in("eve", ann.run(["ssh", "-F", "/dev/null", "-i", f"{c.dir}/{kind}",
                                     "-oStrictHostKeyChecking=no", "-oIdentitiesOnly=yes",
                                     "-oUserKnownHostsFile=/dev/null",
                                     "swarm-api@" + m.ip, "user", "whoami"]))


@long
@follows("logins-failing")
def test_an_sshd_that_keeps_users_out_is_a_problem():
    with Team() as c:
        m, ann = c.hosts[0], c.key("ann")
        m.sh("cp /etc/ssh/sshd_config /etc/ssh/good; echo AllowUsers me >>/etc/ssh/sshd_config")
        check_in("sshd does not allow logins to the account swarm-api", m.swarm(
            "user", "add", "ann", "--role=admin", "--key", ann.key, ok=False))
        for line, why in [("AuthorizedKeysFile /etc/ssh/keys/%u", "in a different location"),
                          ("TrustedUserCAKeys /etc/ssh/ca", "would get a shell")]:
            m.sh(f"(cat /etc/ssh/good; echo {line}) >/etc/ssh/sshd_config")
            wait_for(why, lambda w=why: w in m.swarm("problems", ok=None))
        check_in("TrustedUserCAKeys none", m.swarm("doctor", ok=False))
        with by_hand(m, "logins-failing", "TrustedUserCAKeys none"):
            m.sh("printf 'Match User swarm-api\\nTrustedUserCAKeys none\\n' >>/etc/ssh/sshd_config")
        wait_for("no problem", lambda: "No problems" in m.swarm("problems", ok=None))
        check_in("ann", ann.ssh("user ls"))


@long
@real_timeouts
def test_removal_and_expiry_end_open_streams():
    with Team(managers=2, workers=1) as c:
        m, other, worker = c.hosts
        c.deploy({"services": {"web": service("echo began; sleep 1000", deploy={
            "placement": {"constraints": ["node.role==worker"]}})}})
        ci = c.user("ci", "deployer", "--stack", "shop").go_to(other)
        task = m.live("shop_web")[0]["Status"]["ContainerStatus"]["ContainerID"]
        shell = session(ci, f"exec -i {task} sh -c 'echo began; cat'")
        other.stop()
        other.start()
        time.sleep(1)
        check(shell.poll() is None, "a restart of the daemon has ended a shell")
        c.wait_ready()
        sessions = [shell, session(ci, "stack logs -f shop")]
        m.swarm("user", "rm", "ci")
        for p in sessions:
            check(p.wait(2) == 1, "a session outlasts its user")
            check_in("was removed", p.stdout.read())
        check(not worker.sh("cat /run/swarm/users/.ssh/*", ok=False).count("ssh-ed"),
              "a worker has keys")
        ann = c.user("ann", "viewer", "--expires", "6s")
        p = session(ann, "stack logs -f shop")
        check(p.wait(20) == 1, "a session outlasts its user's time")
        check_in("expired at", p.stdout.read() + ann.ssh("node ls", 1))
        check_in("expired", m.swarm("user", "ls"))


@long
@real_timeouts
def test_keys_follow_the_managers():
    with Team(managers=3, workers=1) as c:
        first, second, third, worker = c.hosts
        c.deploy({"services": {"web": service("echo began; sleep 1000", deploy={
            "placement": {"constraints": ["node.hostname==h3"]}})}})
        ann, bob = c.user("ann", "admin"), c.user("bob", "viewer")
        task = first.live("shop_web")[0]["Status"]["ContainerStatus"]["ContainerID"]
        p = session(ann.go_to(third), f"exec -i {task} sh -c 'echo began; cat'")
        c.cut([first, second, worker], [third])
        check(p.wait(60) == 1, "a manager without a leader keeps a session")
        check_in("cannot serve users right", ann.ssh("ps", 1))
        check_in("shop_web", third.swarm("ps"))  # the socket locks nobody out
        wait_for("h3 is down", lambda: first.node(third)["Status"]["State"] == "down")
        check_in("h3 is down", first.swarm("user", "rm", "ann", stderr=True))
        c.heal()
        wait_for("h3 knows it", lambda: "was removed" in ann.ssh("ps", 1))
        first.swarm("node", "promote", "h4")
        wait_for("h4 has the keys", lambda: "h1" in bob.go_to(worker).ssh("node ls", None))
        bob.end()
        worker.power_off()
        worker.boot()
        wait_for("also after a boot", lambda: "h1" in bob.ssh("node ls", None))
        c.wait_ready()
        first.swarm("node", "demote", "h4")
        wait_for("h4 has no keys", lambda: "ssh-ed" not in worker.sh(
            "cat /run/swarm/users/.ssh/authorized_keys"))


@long
def test_user_add_fails_unless_its_key_gets_in():
    reload = "; kill -HUP $(cat /run/sshd.pid); until ssh-keyscan 127.0.0.1 | grep -q .; do :; done"
    with Team() as c:
        m = c.hosts[0]
        c.user("first", "viewer")
        m.sh("cp /etc/ssh/sshd_config /etc/ssh/good")
        for i, (line, script, why) in enumerate([
                ("DenyUsers *@192.0.2.*", "true", None),
                ("AuthorizedKeysFile .ssh/authorized_keys /etc/ssh/staff", "true", "a second"),
                ("PubkeyAcceptedAlgorithms rsa-sha2-512", "true", "does not accept keys of the type ssh-ed25519"),
                ("RevokedKeys {key}", "true", "in a test login"),
                ("", "usermod --expiredate 1 swarm-api", "has expired"),
                ("", "usermod --expiredate '' swarm-api; kill $(cat /run/sshd.pid)", "is not running")]):
            u = c.key(f"u{i}")
            m.sh(f"(cat /etc/ssh/good; echo '{line.format(key=u.key)}') >/etc/ssh/sshd_config" + reload)
            m.sh(script)
            check_in(why or u.name, m.swarm("user", "add", u.name, "--role=viewer", "--key", u.key, ok=not why))


@long
def test_a_viewer_lists_the_volumes_of_a_project():
    with Team() as c:
        c.deploy({"services": {"web": service(volumes=["data:/d"])}, "volumes": {"data": {}}})
        ann = c.user("ann", "viewer")
        check(ann.ssh("compose -p shop volumes -q") == "shop_data\n", "the volumes")
