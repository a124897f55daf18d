"""A storm (storm.py) of MINUTES for each of STORM_SEEDS. From seed 6 on, the shop is
protected, and has uploads, a queue and workers (storm_photos.py). A seed fixes
the choices, but not their timing.

Afterwards the shop serves on its own, each lost row was announced, nobody
has suffered for a minute without a problem, and no copy is left without a reason."""
import contextlib
import functools
import os
import random
import time

import data
import storm
import storm_photos
from node import SOAK, check, long, real_timeouts, soak, soak_only, wait_for

MINUTES = float(os.environ.get("MINUTES", 10 if SOAK else 3))
REGRESSION_SEED = 6  # the only storm of make test-long
SEEDS = map(int, os.environ.get("STORM_SEEDS", "1 2 3 4 5 6").split())
SILENCE_S = 60
RECOVERY_S = 240
# These wait for a person, or for their next turn.
WAITING = {"data-failed-over", "update-rolled-back", "update-paused", "drill-failed",
           "point-failed", "backup-failed", "backup-too-old", "backup-of-other-data",
           "deployment-rolled-back", "point-lost"}


def check_loss(s, loss, reported):
    """The rows that no rollback has announced span at most the told seconds."""
    last_sent = loss.lost[-1][0]
    undone_from = min((r.to for r in s.rollbacks
                       if last_sent < r.ended and r.began < loss.seen_at), default=loss.seen_at)
    rows = [(sent, confirmed) for sent, confirmed in loss.lost if confirmed < undone_from]
    if not rows:
        return
    span = rows[-1][0] - rows[0][1]
    said = sum(seconds for at, seconds in reported.items() if last_sent < at < loss.seen_at)
    print(f"# {len(rows)} rows of {span:.0f} s were lost, and {said} s were reported")
    check(said > 0 and span <= said, f"the loss at {loss.seen_at - s.began:.0f} was not reported")


def check_silence(s, witness, operator):
    signs = [at for at, is_served in witness.seen if is_served]
    signs = sorted(signs + [at for at, kinds in operator.seen if kinds - WAITING])
    for begin, end in zip(signs, signs[1:]):
        check(end - begin < SILENCE_S, f"the {type(witness).__name__} has suffered from "
              f"{begin - s.began:.0f} to {end - s.began:.0f} without a problem")


def check_copies(s, takeovers):
    """The copy that undoes a rollback is a restore point."""
    def is_tidy():
        time.sleep(1)
        listed = s.get("/swarm/volumes")
        return listed and {v["Name"] for v in listed["Volumes"]} == set(names) and all(
            sum(copy["Name"] == name and "Point" not in copy for copy in listed["Former"])
            <= len(takeovers[name]) for name in names)
    names = ["shop_" + name for name in s.volumes]
    wait_for("each former copy is that of a failover", is_tidy, RECOVERY_S)


def recover(s, dice, callers, operator):
    def is_well():
        time.sleep(1)
        lately = time.time() - 5
        return all(set(w.since(lately)) == {True} for w in callers) and \
            operator.seen[-1][1] <= WAITING
    s.wait_ready()
    for h in s.hosts:
        s.hosts[0].swarm("node", "update", "--availability", "active", h.name)
    for name in list(s.previews):
        storm.remove_preview(s, name)
    wait_for("the shop serves on its own", is_well, RECOVERY_S)
    undo = (storm.deploy, storm.roll_back_data) if s.is_protected else ()
    for work in storm.deploy, *undo, storm.back_up, storm.drill:
        check(work(s, dice), f"{work.__name__} fails after the storm")
    wait_for("the shop still serves", is_well, RECOVERY_S)


def fail_over(s, fault, writer):
    """So each storm has one loss that no rollback can explain."""
    h = data.home(s, "shop_db")
    # A host that is cut off would keep the address.
    s.manager().swarm("address", "move", "web", next(x for x in s.hosts if x is not h).name)
    data.standby(s, "shop_data", time.time(), armed=True)
    count = len(writer.kept)
    wait_for("the standby lacks rows", lambda: len(writer.kept) > count + 2)
    s.affected.add(h)
    for _ in fault(s, h):
        wait_for("the standby takes over", lambda: writer.losses, RECOVERY_S)
    s.affected.remove(h)


def weather(s, seed):
    dice = random.Random(seed)
    writer, operator = storm.Writer(s), storm.Operator(s)
    uploader = storm_photos.Uploader(s) if s.is_protected else None
    callers = [w for w in (writer, storm.Visitor(s), uploader) if w]
    with contextlib.ExitStack() as witnesses:
        for witness in *callers, operator:
            witnesses.enter_context(witness)
        if uploader:
            storm_photos.lose_the_worker(s, uploader)
        end = time.monotonic() + 60 * MINUTES
        fail_over(s, (storm.power_cut, storm.dead_daemon, storm.partition)[seed % 3], writer)
        with storm.Colleague(s, dice.random()), storm.Colleague(s, dice.random()):
            while time.monotonic() < end:
                time.sleep(dice.uniform(10, 40))
                storm.strike(s, dice)
        recover(s, dice, callers, operator)
        if uploader:
            storm_photos.check_photos(s, uploader, operator)
    reported = operator.reported["shop_data"]
    print(f"# {len(writer.kept)} rows are kept, after {len(reported)} takeovers and {dict(s.done)}")
    check(not s.wrong, s.wrong)
    check(all(h.is_up() for h in s.hosts), "a daemon has ended on its own")
    check(all(seconds <= storm.MAX_LOSS_S for of_volume in operator.reported.values()
              for seconds in of_volume.values()), operator.reported)
    for loss in writer.losses:
        check_loss(s, loss, reported)
    for witness in callers:
        check_silence(s, witness, operator)
    check_copies(s, operator.reported)


def run(seed):
    with (storm_photos.PhotoShop if seed >= 6 else storm.Shop)() as s:
        try:
            s.open()
            s.manager().swarm("backup", "create", "--all", timeout=600)  # it has the images
            weather(s, seed)
        except BaseException:
            print(*s.log, sep="\n")
            for line in "problems", "volume ls --all", "stack point ls":
                print(s.manager().swarm(*line.split(), ok=None))
            raise


for n in SEEDS:
    mark = soak if n == REGRESSION_SEED else soak_only
    globals()[f"test_seed_{n}"] = mark(long(real_timeouts(functools.partial(run, n))))
