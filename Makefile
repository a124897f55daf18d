# make            ./swarm: one static binary
# make demo       a failover on three simulated hosts (as root)
# make check      the quick tests of what was changed
# make test       the tests that each change must pass (all of them as root)
# make test-long  the long regression tests, with fixed seeds
# make test-platforms  sanitizers, virtual machines, arm64, other C libraries
# make test-apps  real applications, each through its whole life on three hosts
# make test-all   these four suites for a release; it continues where it stopped
# make soak       an hour of searches: new seeds, fuzzers and storms
# make lint       the rules that a machine can hold
# make docs       man/md/: the manual as Markdown
# make package    a .deb and a .tar.gz in build/
# make programs   swarm-amd64 and swarm-arm64, in build/programs (on Debian)
# make release    all downloads for amd64 and arm64, in build/release (on Debian)
#
# They install what they need and this host lacks, as etc/deps.sh says, which
# only root can. make deps does no more than that, for make and make demo.
# The suites of tests pass ARGS to test/run: ARGS='--resume --shard 3'.
#
# Variants, each with a build directory of its own: SAN=1 under ASan and
# UBSan; SAN=thread under ThreadSanitizer; CC=clang; FUZZ=1 for the fuzz targets
# (clang's libFuzzer); ARCH=arm64 on another machine, whose program is
# ./swarm-arm64 and whose tests are run by an emulator (make ARCH=arm64 unit);
# likewise ARCH=amd64 on an ARM machine. WERROR=1 makes warnings errors, as the
# tests and CI do.

HERE := $(patsubst aarch64,arm64,$(patsubst x86_64,amd64,$(shell uname -m)))
ARCH = $(HERE)
CROSS = $(filter-out $(HERE),$(ARCH))
TOOLS_arm64 = aarch64-linux-gnu-
RUN_arm64 = qemu-aarch64
TOOLS_amd64 = x86_64-linux-gnu-
RUN_amd64 = qemu-x86_64
OTHER_ARCH = $(filter-out $(HERE),amd64 arm64)
TOOLS = $(if $(CROSS),$(TOOLS_$(ARCH)))
RUN = $(if $(CROSS),$(RUN_$(ARCH)))
CC = $(if $(FUZZ),clang,$(TOOLS)gcc)
VARIANT = $(patsubst $(TOOLS)%,%,$(notdir $(CC)))$(CROSS:%=-%)$(if \
	$(SAN),-$(if $(filter thread,$(SAN)),tsan,san))$(if $(FUZZ),-fuzz)
B = build/$(VARIANT)

# All processors, unless the caller says how many.
ifeq ($(MAKELEVEL)$(filter -j%,$(MAKEFLAGS))$(filter clean,$(MAKECMDGOALS)),0)
MAKEFLAGS += -j$(shell nproc)
endif
# With ccache, checkouts share their objects, so none may name its folder.
CCACHE := $(shell command -v ccache)
# It would miss a change of a file that the assembler embeds.
embeds = $(findstring .incbin,$(file <$<))$(findstring EMBED_TEXT,$(file <$<))
COMPILE = $(if $(embeds),,$(CCACHE)) $(CC) -fdebug-prefix-map=$(CURDIR)=.
export CCACHE_DEPEND = 1

# Each folder, with the folders in it, is an archive. Its line names the folders
# that it may call, which must stand above it; it may also call what they may.
# test/layers has the directions within a folder.
folder = $(eval FOLDERS += $(1))$(eval USES_$(1) := $(sort $(1) $(foreach f, \
	$(2),$(or $(USES_$(f)),$(error $(1) uses $(f), which is not above it)))))
$(call folder,core/base)
$(call folder,core/codec,core/base)
$(call folder,core/gossip,core/base)
$(call folder,core/raft,core/base)
$(call folder,core/template,core/base)
$(call folder,core/calendar,core/codec)
$(call folder,core/model,core/calendar core/template)
$(call folder,core/overlay,core/model)
$(call folder,core/protocol,core/model)
$(call folder,core/state,core/model)
$(call folder,core/progress,core/model)
$(call folder,core/compose,core/protocol)
$(call folder,core/agent,core/overlay core/protocol)
$(call folder,core/manager,core/protocol core/state)
$(call folder,core/api,core/compose core/manager core/progress)
$(call folder,core/dispatcher,core/manager)
$(call folder,core/checks,core/agent core/api)
$(call folder,core/proxy,core/checks)
$(call folder,core/images,core/api)
$(call folder,core/backup,core/images)
$(call folder,core/cert,core/proxy)
$(call folder,core/floating,core/proxy)
$(call folder,core/public_dns,core/proxy)
$(call folder,core/access,core/public_dns)
$(call folder,core/history,core/api core/progress)
$(call folder,core/point,core/backup core/history)
$(call folder,core/drill,core/point)
$(call folder,core/protect,core/point core/access)
$(call folder,core/notify,core/api)
$(call folder,core/rollout,core/api)
$(call folder,core/user,core/api)
$(call folder,core/evict,core/api core/agent)
$(call folder,core/audit,core/history)
$(call folder,core/migration,core/history)
$(call folder,core/system_image,core/proxy)
$(call folder,core/node,core/agent core/dispatcher core/gossip core/raft \
	core/backup core/cert core/floating core/notify core/proxy core/rollout \
	core/drill core/system_image core/user core/audit core/images \
	core/evict core/protect core/public_dns core/migration)
$(call folder,exec/os,core/codec)
$(call folder,exec/archive,exec/os)
$(call folder,exec/copier,core/protocol exec/os)
$(call folder,exec/host,core/model exec/os)
$(call folder,exec/oci,core/compose core/overlay exec/host)
$(call folder,exec/image,core/agent exec/archive)
$(call folder,exec/mount,exec/copier exec/image exec/oci)
$(call folder,exec/pool,exec/mount)
$(call folder,exec/migration,exec/mount)
$(call folder,exec/log,core/node exec/oci)
$(call folder,exec/runner,exec/log exec/mount)
$(call folder,exec/session,exec/runner)
$(call folder,store,core/node exec/os)
$(call folder,net/netlink,core/base)
$(call folder,net/socket,core/node exec/os net/netlink)
$(call folder,net/whoami,exec/os)
$(call folder,net/tls,core/model exec/os)
$(call folder,net/dns,net/socket)
$(call folder,net/http,net/socket net/tls)
$(call folder,net/overlay,core/overlay exec/os net/netlink)
$(call folder,net/proxy,net/socket net/tls)
$(call folder,net/relay,net/socket)
$(call folder,net/restic,net/http)
$(call folder,net/ui,net/http)
$(call folder,net/doctor,exec/host net/socket)
$(call folder,net/egress,net/socket)
$(call folder,net/floating,net/socket)
$(call folder,net/peers,net/socket net/tls)
$(call folder,net/fetch,net/http)
$(call folder,net/remote,net/fetch)
$(call folder,net/registry,net/remote)
$(call folder,net/acme,net/registry)
$(call folder,net/cli,core/compose core/progress exec/migration exec/pool \
	core/rollout net/ui)
$(call folder,net/daemon,exec/copier exec/session net/cli net/dns net/doctor \
	net/egress net/overlay net/peers net/acme net/relay net/restic \
	net/floating net/proxy store)

DEPS = build/deps$(CROSS:%=-%)
CPPFLAGS += -I. -isystem $(DEPS)/include -D_GNU_SOURCE
# A newer compiler or C library has new warnings, which must not stop a user.
WERROR ?= $(CI)
WARN = -Wall -Wextra -Wshadow -Wundef -Wvla -Wconversion -Wno-sign-conversion \
	-Wwrite-strings -Wstrict-prototypes -Wmissing-prototypes \
	-Wimplicit-fallthrough $(if $(WERROR),-Werror)
HARDEN = -D_FORTIFY_SOURCE=2 -fstack-protector-strong \
	-fstack-clash-protection $(HARDEN_$(ARCH))
HARDEN_amd64 = -fcf-protection=full
HARDEN_arm64 = -mbranch-protection=standard
# Sanitized, compiling takes longer than running. What may be cut off is then
# guessed wrongly, and left to the other build.
DEBUG_INFO ?= -g
CFLAGS ?= $(if $(SAN),-O0 -g1 -Wno-format-truncation,-O2 $(DEBUG_INFO))
# A sub-make inherits flags of the environment with all that is added below.
GIVEN_CFLAGS := $(CFLAGS)
override CFLAGS += -std=gnu17 $(WARN) -fno-common -fno-strict-aliasing \
	-ffunction-sections -fdata-sections -pthread -pipe
override CFLAGS += $(if $(CROSS),-DSWARM_EMULATED)
LDLIBS = -L$(DEPS)/lib $(DEPS_LIBS) -pthread -lm
DEPS_LIBS = -lev -llmdb -lbearssl $(MSGPACK) -ljansson -larchive -lz -lbz2 \
	-llzma -lzstd -lllhttp -lmnl -lyaml -lxxhash -lnettle
MSGPACK = $(if $(wildcard $(if $(wildcard $(DEPS)/lib/libmsgpack*),$(DEPS)/lib, \
	/usr/lib/*)/libmsgpack-c.a),-lmsgpack-c,-lmsgpackc)

# if_links FLAGS,CONDITION: FLAGS, if the linker takes them without a warning and
# the C library's headers fulfil CONDITION.
if_links = $(shell echo '_Static_assert($(2), ""); int main(void) {}' | $(CC) \
	$(GIVEN_CFLAGS) -include features.h -x c - -static-pie -fPIE $(1) \
	-Wl,--fatal-warnings -o /dev/null 2>/dev/null && echo '$(1)')

ASAN = -fsanitize=address,undefined -fno-sanitize-recover=all \
	-fno-omit-frame-pointer
ifdef FUZZ
override CFLAGS += -fsanitize=fuzzer-no-link,address,undefined \
	-fno-sanitize-recover=all -DSWARM_SANITIZED
LDMODE = -fsanitize=address,undefined
else ifeq ($(SAN),thread)
override CFLAGS += -fsanitize=thread -DSWARM_SANITIZED
LDMODE = -fsanitize=thread -fuse-ld=gold $(CPPFLAGS) test/tsan.c
else ifdef SAN
override CFLAGS += $(ASAN) -DSWARM_SANITIZED
# Half a million relocations would cost each test program a second to link.
LDMODE = -fsanitize=address,undefined -fuse-ld=lld -Wl,--threads=1 -no-pie
else
# A debugger has the unwind tables in the debug information.
override CFLAGS += $(HARDEN) -fPIE -fno-asynchronous-unwind-tables \
	$(UNWIND_$(ARCH))
UNWIND_arm64 = -fno-unwind-tables
LDMODE = -static-pie -Wl,-z,relro,-z,now,-z,noexecstack -Wl,--gc-sections \
	$(PACK_$(ARCH))
# Relocations take 2 KB instead of 180. Only tried on amd64. With a glibc before
# 2.36, such a program links, but crashes at its start.
PACK_amd64 = $(call if_links,-z pack-relative-relocs,__GLIBC_PREREQ(2, 36))
LAYOUT = -Wl,-T,etc/layout.ld
endif

objs = $(patsubst %.c,$(B)/%.o,$(wildcard $(1)/*.c $(1)/*/*.c))
lib = $(B)/lib$(subst /,_,$(1)).a
libs = $(foreach f,$(sort $(1)),$(call lib,$(f)))

# Without its debug information, which $(B)/swarm has. It is a copy, because the
# kernel maps what strip wrote in larger pieces: a megabyte more for a daemon.
PROGRAM = swarm$(CROSS:%=-%)
all: $(PROGRAM)
$(PROGRAM): $(B)/swarm
	$(TOOLS)strip -o $(B)/stripped $<
	cp -f $(B)/stripped $@

SKEWED = $(B)/test/host/skewed
$(B)/swarm $(SKEWED): $(B)/swarm.o $(call libs,$(FOLDERS)) $(wildcard etc/*.ld)
	$(call say,ld $@)
	$(Q)$(CC) $(CFLAGS) $(LDMODE) $(LAYOUT) -o $@ $(filter %.o,$^) \
		$(LDFLAGS) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group \
		$(LDLIBS)
$(B)/swarm: LDFLAGS = $(call if_links,-Xlinker --dependency-file=$(B)/linked,1)
$(SKEWED): LDFLAGS = -s -Wl,--wrap=clock_wall_ns,--wrap=clock_now
$(SKEWED): $(SKEWED).o

# Links only the code that a supervisor runs after mem_trim_shim(), and lists
# the tables that it reaches although they are given back. There must be none.
shim-tables: $(call libs,$(FOLDERS))
	$(Q)$(CC) $(LDMODE) $(LAYOUT) -o $(B)/$@ \
		-Wl,-S,--defsym=main=child_shim,--unresolved-symbols=ignore-all \
		-Wl,--wrap=prepare_main,--wrap=cleanup_main,--wrap=refresh_main \
		-Wl,--start-group $^ -Wl,--end-group $(LDLIBS)
	$(Q)! $(TOOLS)objdump -t $(B)/$@ | grep ' O .data.rel.ro.others'
build-host: $(if $(LAYOUT),shim-tables)

# These recipes run scripts, which call a make of their own.
SUITES = test test-long test-platforms test-apps test-all soak
$(SUITES) check guards test-reproducible bench: MAKEFLAGS =

# Short lines; V=1 shows whole commands.
Q = $(if $(V),,@)
say = $(if $(V),,@echo "  $(1)")

$(DEPS)/ready: etc/deps.sh
	@etc/deps.sh $(or $(CROSS),build)

$(B)/%.o: %.c | $(DEPS)/ready
	@mkdir -p $(@D)
	$(call say,cc $<)
	$(Q)$(COMPILE) $(CPPFLAGS) $(CFLAGS) -MMD -MP -c -o $@ $<

# The page is a part of the program, compressed: net/ui/files.c. It loses its
# indentation and most comments, but keeps the numbers of its lines.
PAGE = $(patsubst %,$(B)/%.gz,$(wildcard net/ui/page/*))
$(PAGE): $(B)/%.gz: %
	@mkdir -p $(@D)
	$(Q)sed -E -e 's,^[[:space:]]*(//.*| \*.*|/\*\*$$)?,,' \
		-e 's,/\*\*? [^*]*\*/ ?| // .*,,g' $< | gzip -9n >$@
$(B)/net/ui/files.o: CPPFLAGS += -Wa,-I$(B)/net/ui/page
$(B)/net/ui/files.o: $(PAGE)
$(B)/core/manager/system/lexicon.o: core/manager/system/lexicon.sh
$(B)/core/proxy/config.o: core/proxy/haproxy.cfg core/proxy/haproxy.lua
$(B)/net/cli/complete.o: $(addprefix net/cli/complete.,bash fish zsh)
$(B)/net/cli/machine/root_shell.o: net/cli/machine/install.sh \
	etc/swarm.service etc/swarm.openrc

# For "swarm version". Another commit rebuilds one object.
COMMIT := $(if $(wildcard .git),$(shell git rev-parse --short=8 HEAD \
	2>/dev/null))
$(B)/swarm.o: CPPFLAGS += -DSWARM_COMMIT='"$(COMMIT)"'
$(B)/swarm.o: $(B)/commit-$(COMMIT)
$(B)/commit-$(COMMIT):
	@mkdir -p $(@D) && rm -f $(B)/commit-* && touch $@

define folder_rules
$(call lib,$(1)): $(call objs,$(1))
	@rm -f $$@
	$$(Q)ar qcs $$@ $$^
endef
$(foreach f,$(FOLDERS),$(eval $(call folder_rules,$(f))))

# ---- unit tests: make unit TESTS='core/raft/ log_test.a_name' ----
# To compile only some files: make unit UNIT_SRC='test/unit/...'.
# Each of core, exec, net and store has one program, unit-core and so on. A file
# that replaces a function cannot be linked with the others: it is named here,
# and gets unit-FILE.
UNIT_ALONE = store/env store/lock store/tail
UNIT_SRC = $(sort $(shell find test/unit -name '*_test.c'))
# These files of the product are compiled with ASan and UBSan, and the others
# are taken from the program.
SAN_SRC =
U = $(B)$(if $(SAN_SRC),/mixed)
unit_name = $(if $(filter $(1:test/unit/%_test.c=%),$(UNIT_ALONE)),$(notdir \
	$(1:_test.c=)),$(word 3,$(subst /, ,$(1))))
unit_objs = $(foreach c,$(UNIT_SRC),$(if $(filter $(1),$(call \
	unit_name,$(c))),$(B)/$(c:.c=.o)))
UNIT_NAMES := $(sort $(foreach c,$(UNIT_SRC),$(call unit_name,$(c))))
UNIT = $(UNIT_NAMES:%=$(U)/unit-%)
# They take longer to compile than to run. An emulator is the exception.
ifeq ($(CROSS),)
$(B)/test/unit/%.o: override CFLAGS += -O0 -g1 -U_FORTIFY_SOURCE \
	-Wno-format-truncation
endif

SAN_OBJS = $(SAN_SRC:%.c=$(U)/%.o)
$(SAN_OBJS): $(U)/%.o: %.c $(B)/%.o
	@mkdir -p $(@D)
	$(call say,cc $< with ASan)
	$(Q)$(COMPILE) $(CPPFLAGS) -Wa,-I$(B)/net/ui/page -std=gnu17 -O0 -g1 \
		-fno-strict-aliasing $(ASAN) -c -o $@ $<
# Tests of core/ may use all of it, and the others everything.
unit_uses = $(foreach o,$(foreach f,$(filter $(if $(filter core,$(1)),core/)%, \
	$(FOLDERS)),$(call objs,$(f))),$(or $(filter $(o:$(B)/%=$(U)/%), \
	$(SAN_OBJS)),$(o)))
# Always linked again, since the lists above may differ from the last time.
define unit_rules
$(U)/unit-$(1): $(call unit_objs,$(1)) $(B)/test/t.o $(B)/test/t_run.o \
		$(call unit_uses,$(1)) always
	$$(call say,ld $$@)
	$$(Q)$(if $(filter $(1),$(notdir $(UNIT_ALONE))),,! nm -Ag --defined-only \
		$$(filter %_test.o,$$^) | sed -n 's/$$$$/: see UNIT_ALONE/; / T /p' | grep .)
	$$(Q)rm -f $$@.a && ar qcsT $$@.a $$(filter-out $(B)/test/% always,$$^)
	$$(Q)$$(CC) $$(CFLAGS) $(if $(SAN)$(CROSS),$$(LDMODE),$(if \
		$(SAN_SRC),$$(ASAN))) -o $$@ $$(filter $(B)/test/%,$$^) \
		$$@.a $$(LDLIBS)
endef
$(foreach name,$(UNIT_NAMES),$(eval $(call unit_rules,$(name))))

# link PROGRAM,FOLDER: a program for tests, with its object and these archives.
define link
$(B)/test/$(1): $(B)/test/$(1).o $(call libs,$(USES_$(2)))
	$$(call say,ld $$@)
	$$(Q)$$(CC) $$(CFLAGS) $$(LDFLAGS) -o $$@ $$(filter %.o,$$^) \
		-Wl,--start-group $$(filter %.a,$$^) -Wl,--end-group $$(LDLIBS)
endef

# ---- host tests in C: run by test/host/*.sh, as root ----
HOST = $(patsubst test/%.c,%,$(wildcard test/host/*_test.c))
$(foreach t,$(HOST),$(eval $(call link,$(t),exec/session)))
$(HOST:%=$(B)/test/%): LDFLAGS = $(LDMODE)
$(eval $(call link,problem_kinds,core/node))
build-host: $(PROGRAM) $(HOST:%=$(B)/test/%) $(SKEWED) \
	$(B)/test/problem_kinds

build-unit: $(UNIT)
	@echo $(UNIT) >$(U)/units
unit: $(UNIT)
	@test/$(if $(CROSS),emulated,run-unit) $(UNIT)

# ---- the simulator: make sim SEEDS=n ----
SEEDS = 1000
FIRST_SEED = 1
SIM_WRAP = raft_new raft_propose raft_msg_next raft_send_held raft_on_vote \
	raft_quorum_match raft_log_term raft_persisted raft_write_next \
	raft_propose_change raft_read raft_read_next raft_on_appended \
	batch_row_put effect_order \
	dispatcher_drain_forget dispatcher_liveness numbers_next view_put \
	plug_is_done plug_drains agent_has_ended agent_supplied \
	agent_contents node_images_used image_gc_elsewhere kept_is_due
SIM_WRAP += state_apply gate_lets_prepare gate_lets_start agent_uses_volume \
	node_volume_is_needed stay_is_spread homes_view_end volume_move_home \
	volume_leave_home cargo_find volume_report_copy impact_allows \
	cargo_of_move drain_displaces node_grace_holds_job node_grace_is_endless
SIM_WRAP += writers_missing_lease agent_writers lease_take_packet standbys_look
SIM_WRAP += homes_is_lost last_sync_begin features_shutdown_ms gather_place
SIM_WRAP += tracking_standing tracking_may_sync lineages_fill_job \
	find_standby_old
SIM_WRAP += rivals_hold_session claim_lets_lead tx_put
SIM_WRAP += hostnames_for_task unnamed_may_last
SIM_WRAP += controllers_volume_orders focus_on_report focus_join
SIM_WRAP += controllers_step standby_is_ready slot_newest_wanted \
	fallback_is_due revision_earlier revision_needs_network \
	controllers_is_current spec_change_next history_take feature_changed
SIM_WRAP += capture_step restic_step series_is_gone settings_update \
	due_too_old_at catalog_right catalog_lineage series_is_undone \
	backups_are_declined
SIM_WRAP += times_next election_step find_too_few_replicas find_host_down \
	outbox_load outbox_message
SIM_WRAP += policy_decide regression_of commands_in sample_due_ms
SIM_WRAP += survey_address update_of_name health_notify health_is_outdated
SIM_WRAP += rollout_advance rollout_must_pause maintenance_resume
SIM_WRAP += rollback_to_state fill_switch due_points_step carry_delays
SIM_OBJS = $(patsubst %.c,$(B)/%.o,$(wildcard test/sim/*.c test/sim/*/*.c))
$(B)/test/sim/sim: $(SIM_OBJS) $(call libs,$(USES_core/node))
	$(call say,ld $@)
	$(Q)$(CC) $(CFLAGS) $(if $(SAN),$(LDMODE)) -o $@ $(SIM_OBJS) \
		$(SIM_WRAP:%=-Wl,--wrap=%) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LDLIBS)
sim: $(B)/test/sim/sim
	test/sim/run $< $(SEEDS) $(FIRST_SEED)
# With 0, it continues until a seed fails.
SEARCH_SECONDS = 300
sim-new: $(B)/test/sim/sim
	test/sim/run $< --search $(SEARCH_SECONDS)
sim-scenes: $(B)/test/sim/sim
	test/sim/run $< --scenes
sim-planted: $(B)/test/sim/sim
	test/sim/run $< --planted
sim-planted-seeds: $(B)/test/sim/sim
	test/sim/run $< --record
sim-transitions: SEEDS = 100
sim-transitions: $(B)/test/sim/sim
	$< transitions $(SEEDS)
# -pthread would make each counter atomic.
COVERAGE = -O0 --coverage -fprofile-update=single -Wno-format-truncation
sim-coverage: SEEDS = 300
sim-coverage:
	@$(MAKE) --no-print-directory B=$(B)-cov $(B)-cov/test/sim/sim \
		CFLAGS='$(COVERAGE)'
	@test/sim/coverage $(B)-cov $(SEEDS)
# Each guard against a known bug of Raft is taken out: about ten minutes.
guards:
	test/guards

# ---- the programs of make bench ----
$(eval $(call link,bench/balance,net/overlay))
$(eval $(call link,bench/copier,net/daemon))
$(eval $(call link,bench/dns,net/dns))
$(eval $(call link,bench/sched,core/node))
$(eval $(call link,bench/store,store))
$(eval $(call link,bench/wire,core/base))
$(eval $(call link,bench/workers,net/peers))
$(eval $(call link,bench/yaml,core/compose))
$(B)/test/bench/copier $(B)/test/bench/store: LDFLAGS = $(LDMODE)
$(B)/test/bench/workers: LDFLAGS = -Wl,--wrap=connect
$(B)/test/bench/load: $(patsubst %,$(B)/test/bench/%.o,load load_swarm \
		load_etcd)
	$(call say,ld $@)
	$(Q)$(CC) $(CFLAGS) -o $@ $^ -lnghttp2 -lssl -lcrypto

# ---- fuzz targets: make FUZZ=1 fuzz SECONDS=n, each for n seconds ----
SECONDS = 5
FUZZ_SRC = $(sort $(wildcard test/fuzz/*_fuzz.c test/fuzz/host/*_fuzz.c))
FUZZERS = $(patsubst %.c,$(B)/%,$(FUZZ_SRC))
$(FUZZERS): %: %.o $(B)/test/fuzz/main.o \
		$(call libs,$(FOLDERS))
	$(call say,ld $@)
	$(Q)$(CC) $(CFLAGS) -fsanitize=fuzzer,address,undefined -o $@ \
		$(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) \
		-Wl,--end-group $(LDLIBS)
build-fuzz: $(FUZZERS)
fuzz: $(FUZZERS)
	@test/fuzz/run $(SECONDS) $(FUZZERS)

# The gate compiles the programs that it does not run. To link the fuzz targets
# would take another build of everything, so their compiler only checks them.
build-tools: bench-tools $(call objs,test/bench) \
	$(patsubst %.c,$(B)/%.checked,$(FUZZ_SRC) test/fuzz/main.c test/tsan.c)
$(B)/%.checked: %.c | $(DEPS)/ready
	@mkdir -p $(@D)
	$(call say,check $<)
	$(Q)clang $(CPPFLAGS) -std=gnu17 $(WARN) -fsyntax-only -MMD -MP -MT $@ \
		-MF $@.d $<
	@touch $@

# What deps installs is looked for by a make of its own.
# The program is compiled meanwhile; the stage "build" shows its errors.
# Debug information beyond that for backtraces would cost a minute.
$(SUITES): export DEBUG_INFO = -g1
$(SUITES) check: export WERROR = 1
test: | deps-gate-size $(DEPS)/ready
	@make -j$$(nproc) swarm >/dev/null 2>&1 & \
		etc/deps.sh gate; rc=$$?; wait; exit $$rc
	@test/run $(ARGS)
# It says what the whole gate installs before the compiler is installed.
deps-gate-size:
	@etc/deps.sh --size gate
ifneq ($(filter test,$(MAKECMDGOALS)),)
$(DEPS)/ready: | deps-gate-size
endif
test-long:
	@etc/deps.sh build run test apps
	@test/run --long $(ARGS)
test-platforms:
	@etc/deps.sh build run test guests arm64 distributions
	@test/run --platforms $(ARGS)
test-apps:
	@etc/deps.sh build run checks hosts
	@test/run --apps $(ARGS)
test-all:
	@etc/deps.sh build run test apps guests arm64 distributions
	@test/run --all --release --resume $(ARGS)
soak:
	@etc/deps.sh build run test apps
	@test/run --soak $(ARGS)
check:
	@test/check
times:
	@test/run --times $(ARGS)

# What needs a kernel of its own, in QEMU: IPVS, ESP, clocks that jump.
test-vm: deps-test
	@$(MAKE) --no-print-directory build-vm
	@test/host/released/build
	@test/vm/run ./swarm
build-vm: swarm $(B)/unit-net $(B)/unit-exec

demo:
	@etc/demo.sh check
	@etc/deps.sh build run demo
	@$(MAKE) --no-print-directory swarm
	@etc/demo.sh

# PARTS names some of those in test/bench/run.
bench: deps-test
	@etc/deps.sh bench
	@make -j$$(nproc) --no-print-directory swarm bench-tools
	@B=$(B) test/bench/run $(PARTS)
bench-docs:
	@QUICK= python3 -B test/bench/results.py
idle-code: swarm
	@B=$(B) test/bench/idle_code.py etc/idle.ld
bench-tools: $(patsubst %,$(B)/test/bench/%,load workers wire balance \
	copier sched dns yaml)

print-uses: # for lint.sh: a folder and what it may include, a line each
	@$(foreach f,$(FOLDERS),echo "$(f) $(USES_$(f))";)

# The linters read a C file again only if it or a file that it includes changed.
LINT = $(shell find swarm.c core net store exec test -name '*.c' 2>/dev/null)
LINTED = $(LINT:%.c=$(B)/%.linted)
$(B)/%.linted: %.c .clang-tidy test/lint-c.sh
	@mkdir -p $(@D)
	$(call say,lint $<)
	$(Q)test/lint-c.sh $< $(CPPFLAGS) -std=gnu17 -MMD -MP -MT $@ -MF $@.d
	@touch $@
lint-c: $(LINTED)

lint: $(B)/swarm $(B)/swarm-settings.7
	@cmp -s $(B)/swarm-settings.7 man/swarm-settings.7 || \
		{ echo "swarm-settings(7) is out of date: run make docs"; exit 1; }
	@rc=0; $(MAKE) --no-print-directory -k lint-c || rc=1; \
		B=$(B) test/lint.sh && exit $$rc

clean:
	rm -rf build/gcc* build/clang* build/release* build/programs swarm swarm-a*64

deps:
	@etc/deps.sh build run $(CROSS)
deps-test:
	@etc/deps.sh build run test

PREFIX = /usr/local
to_prefix = sed 's,/usr/local/bin,$(PREFIX)/bin,g'
# Debian's zsh searches no site-functions in /usr/share.
ZSH_DIR = $(if $(filter /usr,$(PREFIX)),vendor-completions,site-functions)
COMPLETIONS = share/bash-completion/completions/swarm \
	share/fish/vendor_completions.d/swarm.fish share/zsh/$(ZSH_DIR)/_swarm
install: $(PROGRAM)
	install -D -m 755 $(PROGRAM) $(DESTDIR)$(PREFIX)/bin/swarm
	install -d $(addprefix $(DESTDIR)$(PREFIX)/,lib/systemd/system \
		share/man/man7 share/man/man8 $(dir $(COMPLETIONS)))
	$(to_prefix) etc/swarm.service \
		>$(DESTDIR)$(PREFIX)/lib/systemd/system/swarm.service
	for m in man/*.[1-8]; do $(to_prefix) $$m \
		>$(DESTDIR)$(PREFIX)/share/man/man$${m##*.}/$${m##*/}; done
	set -- $(COMPLETIONS); for s in bash fish zsh; do \
		$(RUN) ./$(PROGRAM) completion $$s >$(DESTDIR)$(PREFIX)/$$1 && \
		shift || exit; done
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/swarm \
		etc/alerts.yml etc/grafana.json
	for d in guide internals md; do install -D -m 644 \
		-t $(DESTDIR)$(PREFIX)/share/doc/swarm/$$d man/$$d/* || exit; done

$(eval $(call link,table,net/cli))
$(eval $(call link,settings,core/model))
$(B)/swarm-settings.7: $(B)/test/settings man/swarm-settings.7
	@$< <man/swarm-settings.7 >$@
docs: $(B)/swarm-settings.7
	@cp $< man/
	@etc/docs.sh man/md

# etc/package.sh lists the formats.
FORMATS = deb tar.gz
PACKAGES = build
package: $(PROGRAM)
	+@etc/package.sh $(ARCH) $< $(B)/linked $(PACKAGES) $(FORMATS)

# For the client image. Either program installs the other on hosts of its kind.
programs:
	@etc/deps.sh build $(OTHER_ARCH)
	@mkdir -p build/programs
	+@for a in amd64 arm64; do env -u CPPFLAGS CFLAGS='$(GIVEN_CFLAGS)' \
		$(MAKE) --no-print-directory ARCH=$$a \
		PROGRAM=build/programs/swarm-$$a build/programs/swarm-$$a || exit; done

# All objects are compiled again, whatever the flags of earlier builds and of the
# environment. Debug information has the tree's path, which would change the
# build ID; and make sorts files by the locale.
RELEASE = $(shell sed -n 's/.*define SWARM_VERSION "\(.*\)"/\1/p' \
	net/daemon/daemon.h)
release:
	@[ "$(or $(VERSION),$(RELEASE))" = "$(RELEASE)" ] || { echo "release:" \
		"VERSION is $(VERSION), but net/daemon/daemon.h has $(RELEASE)"; exit 1; }
	@etc/deps.sh build $(OTHER_ARCH) release
	rm -rf build/release build/release-*
	+@for a in arm64 amd64; do b=build/release-$$a; \
		env -u CFLAGS -u CPPFLAGS -u LDFLAGS -u SAN -u FUZZ LC_ALL=C \
		$(MAKE) --no-print-directory package ARCH=$$a B=$$b DEBUG_INFO= \
		PROGRAM=$$b/program PACKAGES=build/release-files \
		VERSION=$(RELEASE) FORMATS='program deb rpm tar.gz' || exit; done
	cd build/release-files && LC_ALL=C sh -c 'sha256sum swarm_*' >SHA256SUMS
	mv build/release-files build/release
	@[ -e .git ] && [ -z "$$(git status --porcelain 2>&1)" ] || echo "release:" \
		"this is no clean clone, so others cannot build the same bytes"
test-reproducible:
	@test/release.sh

.PHONY: always build-tools programs release test-reproducible shim-tables \
	all deps deps-test unit build-unit build-host lint lint-c print-uses \
	clean sim sim-new soak times sim-planted guards fuzz build-fuzz build-vm check test \
	test-long test-platforms test-apps test-all deps-gate-size test-vm demo bench bench-docs bench-tools idle-code \
	install package docs sim-coverage sim-scenes sim-transitions sim-planted-seeds
-include $(shell find $(B) -name '*.d' 2>/dev/null)
