"""suites.py - the stages of make test, test-long, test-platforms, test-apps, test-all and
soak, and the builds that they need."""
import os
import re

from inputs import PRODUCT
from scheduler import GUEST, IDLE, PATIENT, PROCESSORS, QUIET
from stage import Applications, Build, Guests, Hosts, PreviousHosts, Stage, Units, change

MAKE = f"make -s -j{PROCESSORS}"
SEALED = "etc/sealed.sh --if-possible"
LONG = {"TEST_LONG": "1"}
SOAK = {**LONG, "TEST_SOAK": "1"}
SIM = PRODUCT + ("test/sim",)
VM = PRODUCT + ("test/host", "test/vm", "test/unit/net", "test/unit/exec/copier", "README.md")
NETWORKS = r"^(core/overlay|net/(egress|netlink|overlay)|test/vm)/"
# The files of unit tests that do more, or check more, with TEST_LONG.
SCALED = r"\b(T_LONG|T_TRIES|IN_TIME|t_is_thorough|TEST_LONG)\b"
# After a change of the tools or of their settings, lint reads all files.
LINTERS = r"^(\.clang-format|etc/deps\.sh|test/(lint\.sh|ok\.sh|js/))"
CHANGED_FILES = "" if re.search(LINTERS, change()[0], re.M) else change()[0].strip() or "none"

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

GCC, SAN, TSAN = "build/gcc", "build/gcc-san", "build/gcc-tsan"
# Only this build writes ./swarm. All host tests wait for these two, so they have the normal priority.
PROGRAM = Build("make", f"{MAKE} build-host", GCC, PATIENT)
HOST = PROGRAM, Build("make-released", "test/host/released/build", kind=PATIENT)
TOO_OLD = {"too_old.": Build("make-too-old", "test/host/released/build 0.6.0")}
UNITS = Build("make-unit", f"{MAKE} build-unit", GCC)
SAN_PROGRAM = Build("make-san", f"{MAKE} SAN=1 {SAN}/swarm", SAN)
SAN_UNITS = Build("make-unit-san", f"{MAKE} SAN=1 build-unit", SAN)
TSAN_PROGRAM = Build("make-tsan", f"{MAKE} SAN=thread {TSAN}/swarm", TSAN)
TSAN_UNITS = Build("make-unit-tsan", f'{MAKE} SAN=thread build-unit UNIT_SRC="{THREADED_UNITS}"', TSAN)
ARM_PROGRAM = Build("make-arm64", f"{MAKE} ARCH=arm64", "build/gcc-arm64")


def run_units(directory: str) -> str:
    return f"test/run-unit $(cat {directory}/units)"


def distribution(name: str, age: str) -> Stage:
    build = Build("make-" + name, f"test/distributions {age} --build-only")
    return Stage(name, "test/distributions " + age, (PROGRAM, build), QUIET, needs=("root",))


def is_in_gate(row):
    return "long" not in row["marks"]


def is_in_long(row):
    """A timed test of the gate runs again, alone and with its exact limits."""
    return {"long", "timed"} & set(row["marks"]) and {"soak_only", "application"}.isdisjoint(row["marks"])


# The same result in each run. The last four stages grow with the change: see test/changed.
GATE = [
    Stage("build", f"test/binary.sh && {SEALED} test/completion.sh", (PROGRAM,), counts="checks"),
    Stage("tools", f"{MAKE} build-tools", (), IDLE, GCC, counts="checks",
          programs=("clang", "/usr/include/nghttp2", "/usr/include/openssl")),
    Stage("lint", f"{MAKE} lint LINT= && test/man.sh", (PROGRAM,), IDLE, GCC, counts="checks",
          variables={"ONLY": CHANGED_FILES}),
    Stage("package", f"MAKEFLAGS=PROGRAM={GCC}/packaged etc/sealed.sh test/package.sh", (PROGRAM,),
          lock=GCC, needs=("root",),
          only_after=r"^(Makefile|LICENSE|etc/|man/|net/cli/complete|test/(package|ok)\.sh)"),
    Stage("deps", f"{SEALED} test/deps-test.sh", reads=("etc", "test/deps-test.sh"),
          only_after=r"^(etc/|test/deps-test\.sh)"),
    Stage("runners", f"{SEALED} test/run-test.py",
          only_after=r"^(etc/(sealed|demo)\.sh|test/([^/]*$|harness/|bench/run|host/(run|node\.py|disk\.py)$))"),
    Units("unit", run_units(GCC), (UNITS,)),
    Stage("sim", f"{MAKE} sim SEEDS=150", (), IDLE, GCC, counts="seeds", reads=SIM),
    Hosts("host", "./swarm", HOST, select=is_in_gate),
    Stage("tidy", "test/tidy", (), IDLE, GCC, counts="checks", programs=("clang-tidy", "cppcheck"),
          for_change="."),
    Stage("unit-changed", "test/unit-changed", (UNITS,), lock=GCC, for_change="."),
    # It boots a kernel with IPVS, which takes up to two minutes.
    Stage("mesh", "test/vm/run ./swarm mesh", (PROGRAM,), GUEST, needs=("root",), reads=VM,
          for_change="" if os.environ.get("BUDGET") == "0" else NETWORKS, has_budget=True),
    Hosts("host-changed", "./swarm", HOST, for_change=".", has_budget=True, more_builds=TOO_OLD),
]

# Regression tests with fixed seeds. With TEST_LONG, unit tests check their time limits.
LONG_TESTS = [
    Units("unit-long", run_units(GCC), (UNITS,), QUIET, variables=LONG, variant="long:",
          mentions=SCALED),
    Stage("sim-long", f"{MAKE} sim SEEDS=400", (), IDLE, GCC, counts="seeds", reads=SIM),
    Stage("sim-planted", f"{MAKE} sim-planted", (), IDLE, GCC, reads=SIM),
    Hosts("host-long", "./swarm", HOST, variables=LONG, unknown_share=0.2, more_builds=TOO_OLD,
          select=is_in_long),
    PreviousHosts("previous", "./swarm", HOST, needs=("root", "history"), select=is_in_gate),
]

# Other builds, kernels and processors.
PLATFORMS = [
    Stage("build-clang", f"{MAKE} CC=clang build/clang/swarm", (), IDLE, counts="checks", reads=PRODUCT),
    distribution("glibc-old", "old"),
    distribution("glibc-new", "new"),
    Stage("lint-all", f"{MAKE} lint && python3 -B -m doctest test/bench/results.py && "
          "test/man.sh && test/lint-test.sh", (PROGRAM,), IDLE, GCC, counts="checks", variables=LONG),
    Units("unit-san", run_units(SAN), (SAN_UNITS,), QUIET, variables=LONG, variant="san:"),
    Stage("sim-san", f"{MAKE} SAN=1 sim SEEDS=200", (), IDLE, SAN, counts="seeds", reads=SIM),
    Hosts("host-san", SAN + "/swarm", (*HOST, SAN_PROGRAM), variant="san:", unknown_share=0.4,
          select=lambda row: any(word in row["name"] for word in SANITIZED)),
    Stage("unit-tsan", "test/races " + run_units(TSAN), (TSAN_UNITS,)),
    Stage("host-tsan", f"test/races test/host/run {TSAN}/swarm " + " ".join(THREADED),
          (PROGRAM, TSAN_PROGRAM), QUIET, needs=("root",)),
    Stage("sim-scenes", f"{MAKE} sim-scenes", (), IDLE, GCC, counts="seeds", reads=SIM),
    Stage("sim-coverage", f"{MAKE} sim-coverage", (), IDLE, counts="checks", reads=SIM),
    Stage("guards", "test/guards", (), IDLE, needs=("history",)),
    Guests("vm", "test/vm/run ./swarm", (*HOST, UNITS), reads=VM, variables=LONG),
    Guests("debian13", "test/vm/run --debian13 ./swarm", (PROGRAM, UNITS), reads=VM, variables=LONG,
           folder="test/vm/debian13"),
    Guests("guests", "test/vm/run --guests ./swarm", (PROGRAM,), reads=VM, variables=LONG,
           folder="test/vm/guests"),
    Guests("arm64", "test/vm/run --arm64 ./swarm-arm64", (ARM_PROGRAM,), reads=VM, variables=LONG,
           folder="test/vm/arm64"),
]

# Searches: another round may find another fault.
SEARCHES = [
    Stage("sim-new", f"{MAKE} sim-new", (), IDLE, GCC, counts="seeds", reads=SIM),
    Units("unit-soak", run_units(GCC), (UNITS,), variables=SOAK, variant="soak:", mentions=r"\bt_seed\b"),
    Stage("fuzz", f"{SEALED} make -s FUZZ=1 fuzz SECONDS=5",
          (Build("make-fuzz", f"{MAKE} FUZZ=1 build-fuzz"),), programs=("clang",),
          reads=PRODUCT + ("test/fuzz",)),
    Hosts("host-soak", "./swarm", HOST, variables=SOAK, variant="soak:",
          select=lambda row: "soak" in row["marks"]),
]

# Other people's programs, from their installation to a restore on new hosts.
APPS = [
    Applications("apps", "./swarm", (PROGRAM,), needs=("root", "conda"), variables=LONG,
                 unknown_share=0.4, select=lambda row: "application" in row["marks"]),
]

# lint-all, unit-san, vm and host-long include what the gate runs for a change.
ALL = [stage for stage in GATE if not stage.for_change and not stage.has_budget] + \
    LONG_TESTS + PLATFORMS + APPS

SUITES = {"gate": GATE, "long": LONG_TESTS, "platforms": PLATFORMS, "apps": APPS, "all": ALL,
          "soak": SEARCHES}
