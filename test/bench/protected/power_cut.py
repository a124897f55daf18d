"""power_cut.py - power cuts among the three managers of the shop in maintenance.py,
which has "x-protect: failover" and default settings.

primary  the shop's host loses its power: the time until an order is confirmed again,
         and the time span of the confirmed orders that are lost
standby  the standby's host loses its power: the longest freeze of the shop
demo     the power cut of "make demo", in a cluster that is only seconds old"""
import os
import re
import statistics
import time

import data
import hosts
from hosts import say
from maintenance import ENOUGH_S, Visitor, ask, deploy
from node import wait_for
from protected.calm import PROMISE_S, Freezes, ShopCluster, roles, settle

CASES = {False: "power cut", True: "power cut of the leader"}


def depose(leader):
    """Blocks only Raft's port, because leases stay long after a restart or a partition."""
    leader.inside("nft", "add table ip raft; add chain ip raft in { type filter hook input priority 0; }; "
                  "add rule ip raft in tcp dport 2377 reject with tcp reset; "
                  "add rule ip raft in tcp sport 2377 reject with tcp reset")
    time.sleep(3)
    leader.inside("nft", "delete table ip raft")


def prepare(c, role, wanted):
    """Returns the host with this role, and whether it leads, which is one of wanted."""
    while True:
        c.wait_ready(seconds=ENOUGH_S)
        victim = roles(c)[role]
        if (c.leader() is victim) not in wanted:
            depose(c.leader())
            continue
        settle(c)
        if roles(c)[role] is victim and (leads := c.leader() is victim) in wanted:
            return victim, leads


def each_case(role, rounds, cut):
    """Returns cut's results for a host that does not lead, and for the leader."""
    runs = {leads: [] for leads in CASES}
    with ShopCluster(3) as c:
        deploy(c)
        while wanted := [leads for leads in CASES if len(runs[leads]) < rounds]:
            victim, leads = prepare(c, role, wanted)
            runs[leads].append(cut(c, victim))
            print(f"# {CASES[leads]}: {runs[leads][-1]}", flush=True)
            victim.boot()
    return runs


def cut_primary(c, victim):
    """Returns the seconds until the site answers, of lost writes, the lost orders, and the
    seconds until the standby is live."""
    live = data.path(roles(c)["standby"], "shop_data")
    with Visitor(c) as v:
        v.await_steady()
        began = time.monotonic()
        victim.unplug()
        last = next(v.numbers)  # the old host may have confirmed the orders before it
        victim.power_off()
        wait_for("the standby is live", lambda: os.path.exists(live), ENOUGH_S)
        takeover_s = round(time.monotonic() - began, 2)
        v.await_steady()
    kept = set(wait_for("the inventory", lambda: ask(c, "/inventory")).split())
    good = [(at, number) for at, number, is_good in v.answers if is_good]
    lost = [at for at, number in good if str(number) not in kept]
    return (round(min(at for at, number in good if number > last) - began, 2),
            round(began - min(lost, default=began), 2), len(lost), takeover_s)


def primary():
    for leads, runs in each_case("primary", hosts.rounds(5), cut_primary).items():
        outages, losses, orders, takeovers = zip(*runs)
        say(f"{CASES[leads]}: until the standby is live", f"{statistics.median(takeovers):.1f} s")
        say(f"{CASES[leads]}: until the site answers", f"{statistics.median(outages):.1f} s", "at most 8")
        say(f"{CASES[leads]}: until the site answers, longest", f"{max(outages):.1f} s")
        say(f"{CASES[leads]}: lost writes", f"{statistics.median(losses):.1f} s", "at most 2")
        say(f"{CASES[leads]}: lost writes, most", f"{max(losses):.1f} s, {max(orders)} orders")


def cut_standby(c, victim):
    with Freezes(c) as freezes, Visitor(c) as v:
        v.await_steady()
        victim.power_off()
        time.sleep(PROMISE_S)
    return freezes.longest["lease"]


def standby():
    for leads, runs in each_case("standby", hosts.rounds(3), cut_standby).items():
        say(f"standby: {CASES[leads]}: longest freeze", f"{max(runs):.2f} s", "at most 0")


def demo():
    runs = [float(re.search(r"([\d.]+) s\b.*the site answers again", hosts.command(
        os.path.join(hosts.ROOT, "etc/demo.sh")))[1]) for _ in range(hosts.rounds(3))]
    print("# seconds:", *runs)
    say("demo: until the site answers", f"{statistics.median(runs):.1f} s", "at most 8")
