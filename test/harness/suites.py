"""suites.py - the stages of make test, test-long, test-platforms, test-apps and soak, in
the order in which they run."""
import os

from inputs import PRODUCT
from stage import Applications, Hosts, PreviousHosts, Stage, Units, change

MAKE = f"make -s -j{len(os.sched_getaffinity(0))}"
SEALED = "etc/sealed.sh --if-possible"
LONG = {"TEST_LONG": "1"}
SOAK = {**LONG, "TEST_SOAK": "1"}
SIM = PRODUCT + ("test/sim",)
VM = PRODUCT + ("test/host", "test/vm", "test/unit/net", "test/unit/exec/copier", "README.md")
HOST = f"{MAKE} build-host && test/host/released/build"
# The long tests of a change need all releases. The others need the last two.
RELEASES = "" if change()[0] else "0.4.0 0.5.0 0.6.0"
NETWORKS = r"^(core/overlay|net/(egress|netlink|overlay)|test/vm)/"

# The other tests are about time, or about other programs.
SANITIZED = """archives. cluster. crash. disk. images. lifecycle. logs. network.networks
    processes. service. user. homes. move. drain.a_drain acme.a_route address.it
    certs.a_wildcard console.a_service notify.a_problem restic.global rollout.there
    rollout.autolock routes.the_rules routes_change.no_request schedule.a_job
    standby.a_drain swarmkit.events swarmkit.roles copies.an_image_is
    large_files.large_files_arrive large_files.a_deployment""".split()
# Together, these tests start each kind of thread.
THREADED = """cluster.roles_change copy.both doctor.each_cause hosts.questions
    images.a_layout images.redis pull.layers remote_api.ssh routes.a_route_says
    share.an_image stack_network. standby.a_drain ui.an_answer volumes.prune
    project.data_is_made logs_kept.logs_are large_files.large_files_arrive""".split()
# The unit tests of each folder that starts a thread, or whose tests do.
THREADED_UNITS = r"""$(grep -rl -E '(pthread_create|start_thread)\([^)]' exec net store test/unit |
    sed -E 's,^(test/unit/)?(store|[a-z]+/[a-z]+)/.*,test/unit/\2,' |
    sort -u | xargs -I{} find {} -name '*_test.c' 2>/dev/null | xargs)"""


def is_in_gate(row):
    return "long" not in row["marks"]


def is_in_long(row):
    """A timed test of the gate runs again, alone and with its exact limits."""
    return {"long", "timed"} & set(row["marks"]) and {"soak_only", "application"}.isdisjoint(row["marks"])


# The same result in each run. The last four stages grow with the change: see test/changed.
GATE = [
    Stage("build", f"{MAKE} build-host && test/binary.sh && {SEALED} test/completion.sh",
          counts="checks"),
    Stage("tools", f"{MAKE} build-tools", counts="checks",
          programs=("clang", "/usr/include/nghttp2", "/usr/include/openssl")),
    Stage("lint", f"{MAKE} lint LINT= && test/man.sh", counts="checks"),
    Stage("package", "etc/sealed.sh test/package.sh", f"{MAKE} all", needs=("root",)),
    Stage("deps", f"{SEALED} test/deps-test.sh", reads=("etc", "test/deps-test.sh")),
    Stage("runners", f"{SEALED} test/run-test.py"),
    Units("unit", f"{MAKE} unit"),
    Stage("sim", f"{MAKE} sim SEEDS=400", counts="seeds", reads=SIM),
    Hosts("host", "./swarm", f"{HOST} {RELEASES}", select=is_in_gate),
    Stage("tidy", "test/tidy", counts="checks", programs=("clang-tidy", "cppcheck"),
          for_change="."),
    Stage("unit-changed", "test/unit-changed", for_change="."),
    # It boots a kernel with IPVS, which takes up to two minutes.
    Stage("mesh", "test/vm/run ./swarm mesh", f"{MAKE} all", needs=("root",), reads=VM,
          for_change="" if os.environ.get("BUDGET") == "0" else NETWORKS, has_budget=True),
    Hosts("host-changed", "./swarm", HOST, for_change=".", has_budget=True),
]

# Regression tests with fixed seeds.
LONG_TESTS = [
    Units("unit-long", f"{MAKE} unit", variables=LONG),
    Stage("sim-planted", f"{MAKE} sim-planted", reads=SIM),
    Hosts("host-long", "./swarm", HOST, variables=LONG, select=is_in_long),
    PreviousHosts("previous", "./swarm", HOST, needs=("root", "history"), select=is_in_gate),
]

# Other builds, kernels and processors.
PLATFORMS = [
    Stage("build-clang", f"{MAKE} CC=clang build/clang/swarm", counts="checks", reads=PRODUCT),
    Stage("glibc-old", "test/distributions old", f"{MAKE} all", needs=("root",)),
    Stage("glibc-new", "test/distributions new", f"{MAKE} all", needs=("root",)),
    Stage("lint-all", f"{MAKE} lint && python3 -B -m doctest test/bench/results.py && "
          "test/man.sh && test/lint-test.sh", counts="checks", variables=LONG),
    Units("unit-san", f"{MAKE} SAN=1 unit", variables=LONG),
    Stage("sim-san", f"{MAKE} SAN=1 sim SEEDS=200", counts="seeds", reads=SIM),
    Hosts("host-san", "build/gcc-san/swarm",
          f"{HOST} && {MAKE} SAN=1 build/gcc-san/swarm",
          select=lambda row: any(word in row["name"] for word in SANITIZED)),
    Stage("unit-tsan", f'test/races {MAKE} SAN=thread unit UNIT_SRC="{THREADED_UNITS}"'),
    Stage("host-tsan", "test/races test/host/run build/gcc-tsan/swarm " + " ".join(THREADED),
          f"{MAKE} all && {MAKE} SAN=thread build/gcc-tsan/swarm", needs=("root",)),
    Stage("sim-coverage", f"{MAKE} sim-coverage", counts="checks", reads=SIM),
    Stage("guards", "test/guards", needs=("history",)),
    Stage("vm", "test/vm/run ./swarm", f"{MAKE} build-vm && test/host/released/build 0.6.0",
          needs=("root",), reads=VM, variables=LONG),
    Stage("debian13", "test/vm/run --debian13 ./swarm", f"{MAKE} build-vm", needs=("root",),
          reads=VM, variables=LONG),
    Stage("guests", "test/vm/run --guests ./swarm", f"{MAKE} all", needs=("root",), reads=VM,
          variables=LONG),
    Stage("arm64", "test/vm/run --arm64 ./swarm-arm64", f"{MAKE} ARCH=arm64", needs=("root",),
          reads=VM, variables=LONG),
]

# Searches: another round may find another fault.
SEARCHES = [
    Stage("sim-new", f"{MAKE} sim-new", counts="seeds", reads=SIM),
    Stage("fuzz", f"{SEALED} make -s FUZZ=1 fuzz SECONDS=5", f"{MAKE} FUZZ=1 build-fuzz",
          programs=("clang",), reads=PRODUCT + ("test/fuzz",)),
    Hosts("host-soak", "./swarm", HOST, variables=SOAK, select=lambda row: "soak" in row["marks"]),
]

# Other people's programs, from their installation to a restore on new hosts.
APPS = [
    Applications("apps", "./swarm", f"{MAKE} all", needs=("root", "conda"), variables=LONG,
                 select=lambda row: "application" in row["marks"]),
]

SUITES = {"gate": GATE, "long": LONG_TESTS, "platforms": PLATFORMS, "apps": APPS, "soak": SEARCHES}
