"""The random lives of protected shops on three managers. An operator types the commands
of the guides, while hosts are drained, rebooted, replaced or lose power. At the end all
hosts are lost, and the cluster is restored from its backup. SEED fixes the choices, but
not their timing or the placement.

A command succeeds, unless it deploys a broken release. A running shop serves the version
that the commands have left, with each confirmed write whose loss was not announced. The
remedies clear all problems."""
import contextlib
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor

from life_hosts import Hosts
from life_shop import RECOVERS_S, RUNNING, Shop
from node import check, real_timeouts, seed, soak_only, wait_for

SHOPS = int(os.environ.get("SHOPS", 3))  # they share the hosts, because a life mostly waits
ROUNDS = int(os.environ.get("ROUNDS", 4))
COMMANDS = 2  # of each shop before each event
EVENTS = {Hosts.drain: 3, Hosts.power_cut: 4, Hosts.reboot: 2, Hosts.blackout: 1}


def each(shops, work):
    with ThreadPoolExecutor(len(shops)) as pool:
        list(pool.map(work, shops))


def choose_event(c, shops, dice):
    if c.away:
        undo = Hosts.activate if c.away.is_up() else Hosts.power_on
        return dice.choice([undo, undo, Hosts.replace]), c.away
    with_data = dice.choice(shops).volumes()[0]["NodeID"]
    hosts = c.members + [h for h in c.members if h.id == with_data] * 3
    return dice.choices(list(EVENTS), list(EVENTS.values()))[0], dice.choice(hosts)


def play_event(c, shops, dice):
    event, h = choose_event(c, shops, dice)
    is_failure = event in (Hosts.power_cut, Hosts.blackout)
    if is_failure:
        each(shops, lambda s: s.state == RUNNING or s.up())
        synced_at = time.time()
        each(shops, lambda s: s.wait_protected(synced_at))
    c.say("====", event.__name__, h)
    event(c, h)
    each(shops, lambda s: s.verify_failover(synced_at) if is_failure else s.verify(RECOVERS_S))


def restore_the_cluster(c, shops):
    c.say("==== restore")
    backed_up_at = time.time()
    c.type("backup create --all")
    lost = c.restore()
    for s in shops:
        s.forget(backed_up_at)
        check(all(s.confirmed.values()), f"{s.stack} has no writes that the restore must keep")
    each(shops, lambda s: s.verify(RECOVERS_S))
    for h in lost:
        c.remove(h, "--force")
    each(shops, Shop.release)
    restored_at = time.time()
    each(shops, lambda s: s.wait_protected(restored_at))
    each(shops, Shop.verify)


def live(c, shops, dice):
    each(shops, Shop.up)
    for _ in range(ROUNDS):
        each(shops, lambda s: [s.act() for _ in range(COMMANDS)])
        play_event(c, shops, dice)
    if c.away:
        play_event(c, shops, dice)
    each(shops, Shop.release)
    c.follow_remedies()
    restore_the_cluster(c, shops)
    c.follow_remedies()
    each(shops, lambda s: s.type("compose down -v"))
    wait_for("no service, route or problem is left", lambda: not (
        c.get("/services") or c.get("/routes") or c.problems()))


@soak_only
@real_timeouts
def test_shops_survive_their_operator_and_a_restore():
    dice = random.Random(seed())
    with Hosts() as c, contextlib.ExitStack() as customers:
        try:
            c.open()
            live(c, [customers.enter_context(Shop(c, f"shop{i}", dice.random()))
                     for i in range(SHOPS)], dice)
        except BaseException:
            print(*c.log, sep="\n")
            for line in "problems", "volume ls --all", "service ls":
                print(c.present()[0].swarm(*line.split(), ok=None))
            raise
        print("#", *(line.split("==== ")[1] + "," for line in c.log if " ==== " in line))
