"""life.py - the life that all applications share. The user types the commands of the
guides on a laptop, while a visitor writes through the application's API.

After each step, the application must accept a write and have all earlier ones, except for
a loss that the cluster has announced. Then status and problems must report that all is well.

The commands and their output are in build/test-logs/life-NAME.log. STEPS='route upgrade'
leaves out the other steps after the first. The steps file, yesterday and restore need backup."""
import os
import re
import shutil
import subprocess
import time

import backups
from app_hosts import BROKEN, STORE, AppHosts
from application import FOLDERS, Visitor
from machine import PASSWORD as SUDO
from node import REPO, Gone, Skipped, check, check_exit, wait_for

STEPS = ("route", "protect", "setting", "backup", "upgrade", "broken", "file", "yesterday",
         "reboot", "power_cut", "restore")
TARGET = f"{backups.S3.url} --credentials s3.env"
OLD, NEW = ("host1", "host2", "host3"), ("new1", "new2", "new3")
PROXY, RESTIC = "localhost:5000/haproxy:3.0", "localhost:5000/restic:0.18.1"
COMMAND_S, RECOVERY_S = 900, 300


class User:
    """Works in the folder of the project."""

    def __init__(self, laptop, name, log):
        self.laptop, self.name, self.log = laptop, name, log
        self.folder = f"{laptop.cluster.home}/{name}"
        shutil.copytree(f"{FOLDERS}/{name}/project", self.folder)
        laptop.sh('chown -R me: "$1"', self.folder)

    def note(self, text):
        print(time.strftime("%T"), text, file=self.log, flush=True)

    def type(self, command, ok=True):
        """Returns all output. sudo gets its password."""
        self.note("$ " + command)
        begin = self.log.tell()
        status = subprocess.run(
            self.laptop.shell(f"cd {self.name}; {command}"), input=SUDO + "\n", text=True,
            stdout=self.log, stderr=self.log, start_new_session=True, timeout=COMMAND_S,
            check=False).returncode
        self.log.seek(begin)
        said = self.log.read()
        check_exit(command, status, ok, said[-3000:])
        return said

    def up(self, *flags, ok=True):
        return self.type(" ".join(("swarm compose up -d", *flags)), ok)

    def save(self, file, text):
        with open(f"{self.folder}/{file}", "w") as f:
            f.write(text)

    def read(self, file):
        with open(f"{self.folder}/{file}") as f:
            return f.read()

    def edit(self, file, old, new):
        check(old in self.read(file), f"{file} does not contain {old!r}")
        self.note(f"# {file}: {old!r} becomes {new!r}")
        self.save(file, self.read(file).replace(old, new))


class Life:
    def __init__(self, laptop, app, log):
        self.c, self.app, self.visitor = laptop.cluster, app, Visitor(app)
        self.user = User(laptop, app.name, log)
        self.image, self.is_changed = app.versions[0], False
        self.backed_up = None  # when the first backup began and ended
        self.use(self.c.hosts[:len(OLD)])

    def use(self, hosts):
        """Visitors only get the addresses of these hosts, as from a load balancer."""
        self.members, self.app.ips = hosts, [h.ip for h in hosts]

    def ask(self, path):
        answer = self.members[0].ask("GET", path)
        check(answer.status in (200, 503), f"{path}: {answer.body}")
        if answer.status != 200:
            raise Gone(f"{path}: {answer.body}")
        return answer.json()

    # ---- what must hold ----

    def check_application(self):
        """It gets no second try: a command that has succeeded means that it works."""
        self.visitor.write()
        lost = self.visitor.lost()
        check(not lost, f"{len(lost)} confirmed writes are lost: {lost[:9]}")
        version = self.app.version()
        check(self.image.rpartition(":")[2] in version, f"{version} runs instead of {self.image}")
        check(self.app.has_setting() == self.is_changed, "it runs with the wrong setting")

    def wait_until_open(self, seconds=RECOVERY_S):
        wait_for("the application works", lambda: time.sleep(1) or self.visitor.write(), seconds)

    def wait_until_well(self):
        def is_well():
            if problems := self.ask("/swarm/problems"):
                raise Gone([(p["Kind"], p["Name"], p["Cause"]) for p in problems])
            return True
        wait_for("no problem is left", is_well, RECOVERY_S)
        self.user.type("swarm status && swarm problems")

    def wait_for_standbys(self):
        def are_ready():
            risks = self.ask(f"/stacks/{self.app.name}/risks")
            if risks.get("Pending") or not all(v.get("Standbys") for v in self.volumes()):
                raise Gone(risks)
            return True
        wait_for("each volume has a standby", are_ready, RECOVERY_S)

    def wait_for_restore_test(self):
        """The cluster tests the first backup without a command."""
        def has_passed():
            drills = self.ask("/drills")
            check(not [p for p in self.ask("/swarm/problems") if p["Kind"] == "drill-failed"], drills)
            if not any("GoodAt" in drill for drill in drills):
                raise Gone(drills)
            return True
        wait_for("the restore test passes", has_passed, RECOVERY_S)

    def volumes(self):
        """Leaves out unused volumes, and the copies that a restore test runs on."""
        return [row for row in self.ask("/swarm/data")
                if any(s.startswith(self.app.name + "_") for s in row.get("Services", ()))
                and row["Kind"] == "volume"]

    def safe_until(self, failure):
        """Returns the time up to which swarm volume risks promises to keep all writes."""
        now, losses = time.time(), [volume[failure] for volume in self.volumes()]
        check(losses and min(losses) >= 0, f"some data has no copy: {self.volumes()}")
        return now - max(losses) / 1e9

    def cut_power(self, hosts):
        self.user.note(f"# power cut: {[h.name for h in hosts]}")
        for host in hosts:
            host.unplug()
        for host in hosts:
            host.power_off()
        return time.time()

    # ---- the steps; each may return a remark for the report ----

    def create_cluster(self):
        self.user.type("swarm init --install me@host1")
        self.user.type("swarm node add --manager me@host2 me@host3")
        self.user.type(f"swarm update --proxy-image {PROXY} --backup-image {RESTIC}")

    def install(self):
        self.app.first_steps(self.user)
        self.app.set_up(self.user)
        self.visitor.start()

    def route(self):
        key = f"\n  {self.app.service}:\n"
        self.user.edit("compose.yaml", key, f'{key}    x-routes: ["{self.app.host}:{self.app.port}"]\n')
        self.app.before_route(self.user)
        self.user.up()
        self.app.use_route(self.user.type("swarm cert root"))

    def protect(self):
        self.user.save("compose.yaml", "x-protect: failover\n" + self.user.read("compose.yaml"))
        self.user.up()
        self.wait_for_standbys()
        check(len({v["Node"] for v in self.volumes()}) == 1, "its volumes would fail over separately")

    def setting(self):
        self.app.change_setting(self.user)
        self.is_changed = True

    def backup(self):
        self.user.save("s3.env", backups.CREDENTIALS)
        said = self.user.type(f"swarm backup target set {TARGET}")
        self.user.save("key.txt", re.search(r"SWMREC\S+", said)[0])
        began_at = time.time()
        self.user.type("swarm backup create --all")
        self.backed_up = began_at, time.time()
        self.wait_for_restore_test()

    def deploy_new_version(self):
        self.app.migrate(self.user)
        self.user.up()
        self.image = self.app.versions[1]

    def upgrade(self):
        self.user.edit("compose.yaml", *self.app.versions)
        self.deploy_new_version()

    def broken(self):
        """The previous version must work when the command has failed."""
        self.user.edit("compose.yaml", self.image, self.image + BROKEN)
        said = self.user.up(ok=False)
        check("cannot start" in said, "the output lacks the container's last words")
        self.check_application()
        self.user.edit("compose.yaml", self.image + BROKEN, self.image)
        self.user.up()

    def file(self):
        """A deleted file returns with its contents, owner and mode."""
        service, directory, pattern = self.app.file
        inside = f"swarm compose exec -T {service}"
        # Temporary files of the application may vanish, or be unreadable.
        path = min(self.user.type(f"{inside} find {directory} -type f -path '{pattern}' 2>/dev/null",
                                  ok=None).split())
        look = f"{inside} sh -c 'sha256sum $0 && stat -c %a,%u:%g $0' {path}"
        before = self.user.type(look)
        self.user.type("swarm backup create")
        owner = before.split(",")[-1].strip()
        self.user.type(f"swarm compose exec -T -u {owner} {service} rm {path}")
        listed = self.user.type(f"swarm backup ls -q {service}:{os.path.dirname(path)}")
        check(os.path.basename(path) in listed.split(), listed)
        self.user.type(f"swarm backup restore {service}:{path}")
        check(self.user.type(look) == before, f"{path} is not as before: {before}")

    def yesterday(self):
        """The application returns to its first backup, and to the version of that time. Then
        it is upgraded again."""
        began_at, ended_at = self.backed_up
        at = time.strftime("%FT%TZ", time.gmtime(ended_at + 1))
        check("passed" in self.user.type("swarm backup ls"), "no restore test is listed")
        newer = {w.number for w in self.visitor.confirmed if w.sent_at > ended_at}
        self.user.type(f"swarm backup restore --force --at {at}")
        if self.app.listens_early_s:
            self.wait_until_open(self.app.listens_early_s)
        lost = self.visitor.write_off(began_at, time.time())
        check(newer and newer <= self.visitor.written_off, "writes after the backup have remained")
        is_upgraded, self.image = self.image != self.app.versions[0], self.app.versions[0]
        self.check_application()
        self.user.type("swarm backup create")  # the latest backup has the discarded data
        self.wait_until_well()
        if is_upgraded:
            self.deploy_new_version()
        return f"discarded {len(lost)} writes"

    def reboot(self):
        """The command waits until a moved container is healthy, or else until it listens."""
        self.wait_for_standbys()
        self.user.type("swarm node reboot --all")
        check(all(h.boots == 2 for h in self.members), "not each host has rebooted once")
        if self.app.listens_early_s:
            self.wait_until_open(self.app.listens_early_s)

    def power_cut(self):
        """The host with the data loses its power, and returns after the failover."""
        self.wait_for_standbys()
        everyone = self.members
        dead = next(h for h in everyone if h.name == self.volumes()[0]["Node"])
        since = self.safe_until("LostWithHost")
        self.use([h for h in everyone if h is not dead])
        cut_at = self.cut_power([dead])
        self.wait_until_open()
        away_s, lost = time.time() - cut_at, self.visitor.write_off(since, cut_at)
        self.check_application()
        self.user.type("swarm status", ok=False)
        kinds = {p["Kind"] for p in self.ask("/swarm/problems")}
        check("host-down" in kinds and ("data-failed-over" in kinds or not lost), kinds)
        self.user.type(f"swarm problems --acknowledge {dead.name}", ok=None)
        dead.boot()
        self.wait_until_well()
        self.use(everyone)
        self.wait_until_open()
        return f"back after {away_s:.0f} s; lost {len(lost)} writes of {cut_at - since:.0f} s at risk"

    def restore(self):
        """After a backup, all hosts are lost. Three new ones take their place."""
        began_at = time.time()
        self.user.type("swarm backup create --all")
        self.check_application()
        self.wait_until_well()
        since = max(began_at, self.safe_until("LostWithAllHosts"))
        cut_at = self.cut_power(self.members)
        self.use([self.c.named(name) for name in NEW])
        self.user.type(f"swarm init --install me@new1 --restore {TARGET} --key-file key.txt "
                       f"--backup-image {RESTIC}")
        self.user.type("swarm node add --manager me@new2 me@new3")
        self.user.type("swarm update --resume")
        self.user.type("swarm node rm --force " + " ".join(OLD))
        self.wait_until_open()
        lost = self.visitor.write_off(since, cut_at)
        self.wait_until_well()
        return f"lost {len(lost)} writes that were newer than the backup"

    def take(self, step):
        self.user.note(f"#### {step}")
        began_at, failed = time.time(), len(self.visitor.failures)
        remark = getattr(self, step)()
        self.check_application()
        self.wait_until_well()
        failures = self.visitor.failures[failed:]
        for line in failures[:3]:
            self.user.note(f"# a write has failed: {line}")
        line = f"# {self.app.name} {step}: {time.time() - began_at:.0f} s, {len(failures)} " \
            f"writes failed, {len(self.visitor.confirmed)} confirmed so far" + \
            (f"; {remark}" if remark else "")
        self.user.note(line)
        print(line)

    def explain(self):
        for command in "status", "compose ps --all", "compose logs -t --tail 15":
            self.user.type(f"timeout 30 swarm {command} | cut -c -300", ok=None)


def require(app):
    if not os.path.exists(f"{STORE}/tags/{app.versions[0].rpartition('/')[2]}"):
        raise Skipped("apps", f'it needs the images that "test/apps/build {app.name}" makes')


def boot(c):
    """Boots three hosts and a laptop, which it returns."""
    for name in OLD:
        c.named(name)
    return c.laptop(*NEW)


def open_log(name):
    os.makedirs(REPO + "/build/test-logs", exist_ok=True)
    return open(f"{REPO}/build/test-logs/life-{name}.log", "w+", errors="replace")


def live(app):
    require(app)
    chosen = os.environ.get("STEPS", " ".join(STEPS)).split()
    with open_log(app.name) as log, AppHosts() as c, backups.S3(c):
        life = Life(boot(c), app, log)
        try:
            life.create_cluster()
            for step in "install", *(step for step in STEPS if step in chosen):
                life.take(step)
        except Exception:
            life.explain()
            raise
        finally:
            life.visitor.done.set()
