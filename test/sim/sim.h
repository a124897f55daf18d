/*
 * sim.h - simulates a whole cluster in one process: hosts with clocks, disks,
 * container runners and daemons, the network between them, and clients.
 * Everything follows from the seed.
 *
 * Time is a heap of timers. Only timers give events to a node, and a node's
 * effects are carried out by setting timers.
 */
#ifndef TEST_SIM_SIM_H
#define TEST_SIM_SIM_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "core/node/node.h"
#include "core/state/state.h"
#include "test/sim/features.h"
#include "test/sim/planted.h"
#include "test/sim/trust.h"

#define HOSTS_MAX 110
#define SERVICES 6	 /* named s_0 to s_5 */
#define GLOBAL_SERVICE 5 /* the global one */
#define CONTAINERS_MAX 512
#define IMAGES 6 /* img:0 to img:5 */
#define BUILT_IN_IMAGE IMAGES
#define LOADED_IMAGE "sha256:1" /* an ID that no registry has */
#define CONTENTS_MAX 64		/* on a host */
#define HISTORY_MAX 5
#define MOUNTS_MAX 2 /* of a container */
#define US_PER_MS UINT64_C(1000)
#define US_PER_S UINT64_C(1000000)

struct world;
struct host;

/* ---- timers ------------------------------------------------------------- */

typedef void (*due_fn)(struct world *w, void *ctx, uint64_t arg);
struct due {
	uint64_t at_us;
	uint64_t tie; /* random, then by age, so no two are equal */
	due_fn fn;
	void *ctx; /* owned by the list that it is in */
	uint64_t arg;
	/* the timer waits while this host is suspended; or NULL */
	struct host *host;
};
struct dues {
	struct due *v;
	size_t count, cap;
};

/* ---- the disk ----------------------------------------------------------- */

#define PENDING_MAX 8

struct disk {
	struct raft_hard hard;
	uint64_t applied;
	struct raft_entry *entries;
	size_t entry_count, entry_cap;
	struct batch_row *rows; /* sorted by table and key */
	size_t row_count, row_cap;
	/* submitted and not synced, oldest first */
	const struct batch *pending[PENDING_MAX];
	uint64_t due_us[PENDING_MAX];
	size_t pending_count;
};

void disk_write(struct disk *d, const struct batch *b);
void disk_erase(struct disk *d);
void disk_remove(struct disk *d);
/* Borrowed: ret points into the disk. */
void disk_stored(const struct disk *d, struct stored *ret);
uint64_t disk_last(const struct disk *d);
/* Returns the term of the entry at index, or 0 if there is none. */
uint64_t disk_term(const struct disk *d, uint64_t index);
const char *disk_check(const struct disk *d); /* NULL: consistent */
const struct batch_row *disk_row(const struct disk *d, int table,
				 const char *key);

/* ---- the runner --------------------------------------------------------- */

struct mounted { /* a volume or folder of a container */
	const char *name;
	const char *id; /* of the task's hold; NULL: it has none */
	uint64_t epoch;
	bool sole;
	uint64_t inode; /* of the copy that the shim has mounted */
};

/* The behaviour of a container's version; see deploy/deploy.h. */
enum conduct {
	CONDUCT_ANY, /* it is of no such version */
	CONDUCT_WORKS,
	CONDUCT_COMPLETES,
	CONDUCT_EXITS,	  /* with 1, soon after its start */
	CONDUCT_SICK,	  /* it is never healthy */
	CONDUCT_NO_IMAGE, /* no registry has it */
	CONDUCT_NO_NODE,  /* none is large enough */
};

struct container {
	char task_id[32];
	char slot_of[64];	 /* service and slot */
	enum runner_phase phase; /* 0: being prepared */
	int64_t pid, started_at, finished_at, exit_code;
	/* queue of orders; the first one is being carried out */
	enum runner_verb todo[8];
	uint64_t probe_id[8];
	size_t todo_count;
	uint64_t due_us;  /* when the first order is done */
	uint64_t exit_us; /* when the container exits on its own */
	uint64_t up_us;	  /* when it was started */
	int image;
	enum conduct conduct;
	/* See deploy/upgrade.c. Until these times, it is not healthy, and does
	 * not listen. */
	uint64_t ready_us, listens_us;
	int upgrade_role; /* 0: it has none */
	uint64_t upgrade_version;
	int graph_vertex; /* see deploy/graph.c; from 1, or 0 */
	uint64_t graph_version;
	char content[32]; /* of its secret; "": none */
	char address[24];
	char overlay[24]; /* on its first overlay network; "": none */
	char owner[32];	  /* the task whose namespace it uses; "": none */
	int64_t owner_pid;
	bool stopping;	    /* it was asked to stop */
	int64_t guest;	    /* PID of an attached process; 0: a container */
	bool networks;	    /* it is on overlay networks, and has .. */
	bool plugs;	    /* .. to be connected to them before it starts */
	bool keep_files[8]; /* of the orders in todo */
	/* It has no service; has had its user's files. */
	bool single, precious;
	bool is_system, has_routes;
	struct program *program; /* of backups; or NULL */
	/* A user's hook acts as it ends, and returns its exit code; or NULL. */
	int64_t (*hook)(struct host *h, const struct container *c);
	struct strings words; /* its arguments, or its environment */
	struct buf record;
	const struct data_service *service; /* NULL: it is none of them */
	const char *service_id;
	uint64_t slot;
	struct mounted mounts[MOUNTS_MAX];
	bool had_orders; /* its node, on volumes, when it was prepared */
	size_t mount_count;
	uint64_t
		lease_ms; /* it writes nothing from then on; 0: it needs none */
	uint64_t receipt; /* that extends the lease; 0: none does */
	uint64_t extension_ms;
};

/* A pull, or a content on its way to the host's memory. */
struct supply_work {
	uint64_t id; /* 0: unused */
	int image;   /* -1: no pull */
	bool cancelled, failed;
	uint64_t key; /* of the image's name, with its digest */
};

/* The networks in the kernel: the wanted and the actual facts. */
struct kernel {
	struct fact *wanted, *there;
	size_t wanted_count, there_count;
	/* of the wanted facts; 0: none since the daemon started */
	uint64_t generation;
	uint64_t order; /* counts the orders; earlier plans are void */
};

/* ---- a host ------------------------------------------------------------- */

enum proxy_fault { PROXY_WORKS, PROXY_FAILS, PROXY_IS_REFUSED /* by tasks */ };

enum host_fault {
	HOST_WORKS,
	HOST_MISSING_RUNTIME, /* but only the checks notice these */
	HOST_MISSING_ROUTE,
	HOST_BLOCKS_PROXY,
	HOST_BLOCKS_PORTS,
};

struct host_check_order;
struct host {
	struct world *w;
	int index;
	char name[16], ip[40];
	bool is_manager; /* joins as a manager */
	/* joins the cluster; otherwise it stays outside */
	bool wanted;
	bool off;		   /* without power */
	bool gone;		   /* off forever */
	bool old;		   /* it reports the previous release */
	uint64_t stopped_until_us; /* suspended by SIGSTOP; 0: running */
	struct dues deferred;	   /* timers that came due meanwhile */

	/* clocks */
	/* the clock showed mono_us at mono_at_us */
	uint64_t mono_us, mono_at_us;
	uint64_t rate_ppm;
	int64_t wall_off_ns;

	/* the daemon */
	struct node *node; /* NULL: down */
	/* counts the daemons; events for earlier ones are void */
	uint64_t daemon;
	uint64_t timer_us; /* UINT64_MAX: none */
	uint64_t wakeups, same_time, same_us;
	uint64_t started_us;
	bool force_new; /* the next start is with force-new-cluster */
	bool stopped;	/* the node has said that the process may exit */

	struct disk disk;
	uint64_t sync_us;  /* when the next sync is due; UINT64_MAX: none */
	uint64_t wiped_by; /* the last daemon that has left a cluster */
	bool disk_full, disk_full_reported;
	bool on_reserve; /* the disk is full, but the store can write */
	bool is_crowded; /* the disk was measured as nearly full */
	uint64_t stall_until_us;
	uint64_t disk_made; /* changes when the disk is replaced */
	uint8_t lock[32];   /* the key that seals the store */
	size_t lock_len;
	uint8_t unlock_key[32];	 /* the key to try, for .. */
	uint64_t unlock_request; /* .. this request; or 0 */

	bool asked_to_leave;
	uint64_t question;  /* open request of the administrator; 0: none */
	uint64_t attaching; /* open request of attach.c; 0: none */
	/* since when all managers that it knows are none any more */
	uint64_t lost_us;
	/* since when the cluster does not know it; 0: it does */
	uint64_t stranger_us;

	struct container *containers;
	size_t container_count, container_cap;
	uint64_t next_pid;
	uint64_t scan_us;   /* when the runner reports what it found; 0: done */
	uint64_t runner_us; /* when the runner's next order is due */
	bool has_image[IMAGES + 1];
	bool has_loaded; /* a copy of LOADED_IMAGE */
	int64_t image_used_s[IMAGES + 1];
	char contents[CONTENTS_MAX][32]; /* "": unused */
	struct supply_work supply[CONTENTS_MAX];
	char refused[32]; /* a task whose host port another program has */

	/* the network */
	struct identity_model identity;
	bool listening;
	unsigned port, gossip_port; /* 0: closed */
	uint8_t gossip_keys[4][32];
	size_t gossip_key_count;
	uint64_t inbound_last;

	struct kernel kernel;
	enum proxy_fault proxy_fault;
	bool had_crash; /* a container has failed without being stopped */
	enum host_fault fault;
	struct proxy_table *proxy; /* as last ordered; or NULL */
	struct raft_view *view;	   /* of check_raft.c */
	uint64_t seen_applied;
	/* check_drain.c: its session, since when it has it, and when the leader
	 * last stopped or started waiting for this node. */
	uint64_t session, session_us, unasked_us;
};

/* ---- the faults of this run --------------------------------------------- */

enum fault {
	FAULT_CRASH,
	FAULT_DEATH, /* of a host */
	FAULT_STOP,  /* SIGSTOP */
	FAULT_PARTITION,
	FAULT_BREAK, /* of one link */
	FAULT_STALL, /* of a disk */
	FAULT_FULL,
	FAULT_LOSS, /* of a disk */
	FAULT_CLOCK,
	FAULT_ADDRESS,
	FAULT_ROLE,
	FAULT_AVAILABILITY,
	FAULT_LEAVE,
	FAULT_REMOVE, /* "node rm" */
	FAULT_TOKEN,
	FAULT_ROOT,
	FAULT_LOCK,
	FAULT_IMAGE,
	FAULT_ATTACH,	/* attaches a process to a network, or detaches it */
	FAULT_STACK,	/* deploys or removes a stack */
	FAULT_SECRET,	/* changes a secret, or a service that uses it */
	FAULT_SINGLE,	/* creates or changes a container without a service */
	FAULT_DATA,	/* a command of the user with data */
	FAULT_DEPLOY,	/* a command of the user who deploys versions */
	FAULT_SCHEDULE, /* a command about the job with a schedule */
	FAULT_ROUTES,	/* changes a service with a route, or the proxies */
	FAULT_BACKUP,	/* a command about backups, or trouble at the target */
	FAULTS,
};

struct scenario {
	int managers, workers;
	uint64_t chaos_ms;
	uint64_t election_ms, heartbeat_ms;
	int clients;
	uint64_t ask_ms; /* a client's longest pause */
	uint64_t latency_us, jitter_us;
	uint64_t sync_ms;      /* usual upper limit */
	unsigned loss, repeat; /* of gossip packets, per 1000 */
	unsigned at_effect;    /* a crash at one in so many effects; 0: never */
	uint64_t every_ms[FAULTS]; /* on average; 0: never */
	bool refuse_large;	   /* raft refuses large entries */
	uint64_t slack;		   /* entries that raft keeps; 0: its default */
	bool drift;
	int subnet_bits;
	bool after_forming; /* faults begin when all hosts have joined */
	bool lose_majority; /* for good: needs force-new-cluster */
};
void plan_make(struct world *w, struct scenario *p);

/* ---- the simulation ----------------------------------------------------- */

/* A run of the job with a schedule. */
struct started {
	uint64_t job, forces;
	int64_t due_s;
};

struct world {
	uint64_t seed, rnd;
	unsigned features; /* enum seed_feature */
	uint64_t us;
	struct dues dues;
	uint64_t tie;
	struct scenario plan;
	struct host *hosts;
	int host_count;
	struct host *copy;  /* of one of them: clones.c; or NULL */
	bool calm;	    /* no more faults */
	bool keeps_cuts;    /* the end of an earlier partition heals nothing */
	int64_t skipped_ns; /* all wall clocks are ahead by this */
	struct data *data;  /* NULL: the cluster has none */
	struct site *site;  /* deploy/site.c; or NULL */
	struct upgrade *upgrade; /* deploy/upgrade.c; or NULL */
	struct graph *graph;	 /* deploy/graph.c; or NULL */
	struct deploys *deploys; /* NULL: no user deploys versions */
	uint64_t seen_entry; /* deploy_check_entry() has had the log up to here
			      */

	/* backup/ */
	struct backups *backups; /* NULL: the cluster has none */
	struct world *original;	 /* of a rehearsal; or NULL */
	bool is_restored;
	bool recovers; /* so the administrator removes no lost node yet */

	/* models.h; NULL: the seed omits the feature */
	struct arena arena;
	struct authority *authority;
	struct public_ways *public_ways;
	struct dns_zone *dns_zone;
	struct segment *segment;
	struct monitor *monitor;
	struct receivers *receivers;
	struct machine *machines; /* one for each host */
	struct point_model *points;
	struct team *team;
	struct kvs identities; /* data/identity.c */

	/* net.c, packets.c */
	struct list wires, packets;
	/* no packets from the first host to the second */
	uint8_t cut[HOSTS_MAX][HOSTS_MAX];
	uint64_t cut_since_us[HOSTS_MAX][HOSTS_MAX];
	/* trust.c */
	struct list reports;
	uint64_t next_key;

	/* ask.c, client.c, admin.c */
	struct list asked;
	uint64_t next_request;
	struct client *clients;
	struct history *history; /* one for each service */
	uint64_t next_rev;
	bool leaving; /* the only manager leaves, and its state is lost */
	struct admin *admin;

	/* check*.c */
	struct raft_log_view *raft_view;
	struct seen_task *seen;
	size_t seen_count, seen_cap;
	struct buf removals; /* the IDs of single containers that are to go */
	struct started *started;
	size_t started_count, started_cap;
	uint64_t seen_applied; /* the tables were checked up to this index */
	uint64_t leader_us;    /* since when the current leader leads */
	/* number of force-new-cluster runs; clusters with fewer are obsolete */
	uint64_t forces;

	uint64_t hash;
	uint64_t steps, crashes, replies, acked, links, leaders;
	bool trace, failed;
	char reason[512];
};

/* Returns whether the seed has any of these features. */
static inline bool
sim_has(const struct world *w, unsigned features)
{
	return (w->features & features) != 0;
}

/* Gives a world with a plan its hosts and users. One more host may follow. */
void sim_populate(struct world *w);
struct host *sim_add_host(struct world *w);
void sim_end(struct world *w);

/* Adds to the hash of the history. */
void world_mix(struct world *w, const void *p, size_t len);
void world_fail(struct world *w, const char *fmt, ...) printf_like(2, 3);
void world_trace(struct world *w, const char *fmt, ...) printf_like(2, 3);
uint64_t dice(struct world *w, uint64_t sides); /* 0 to sides - 1 */
#define ANY_OF(w, ...)                                                         \
	((const char *const[]){ __VA_ARGS__ })[dice(                           \
		w, ARRAY_LEN(((const char *const[]){ __VA_ARGS__ })))]
/* never true after the faults have ended */
bool chance(struct world *w, uint64_t one_of);
/* Calls fn at that time, or after it if h (which may be NULL) is suspended. */
void world_at(struct world *w, struct host *h, uint64_t at_us, due_fn fn,
	      void *ctx, uint64_t arg);
int64_t world_wall_ns(const struct world *w); /* the true time */
void world_run(struct world *w, uint64_t until_us);
void dues_fini(struct dues *d);

/* ---- host.c ------------------------------------------------------------- */

struct now host_now(const struct host *h);
void host_init(struct host *h, struct world *w, int index);
void host_fini(struct host *h);
void host_give(struct host *h, const struct event *ev);
/* Sends an event without content, as soon as the host is not suspended. */
void host_poke(struct host *h, enum event_type type);
/* Returns true if its daemon runs and can be given requests. */
bool host_answers(const struct host *h);
void host_start(struct host *h);
void host_crash(struct host *h); /* it stays down */
void host_start_later(struct host *h, uint64_t after_ms);
void host_die(struct host *h); /* power failure */
void host_power_on(struct host *h);
void host_stop(struct host *h, uint64_t ms);
void host_continue(struct host *h);
void host_jump(struct host *h, int64_t wall_off_ns);
void host_lose_disk(struct host *h);
void host_move(struct host *h); /* to another address */
void host_drain(struct host *h);

/* ---- writer.c ----------------------------------------------------------- */

void writer_submit(struct host *h, const struct batch *b); /* takes b */
void writer_lose_pending(struct host *h);
void writer_wipe(struct host *h);
void host_disk_full(struct host *h, bool full);
void host_on_reserve(struct host *h, bool on);

/* ---- runner.c ----------------------------------------------------------- */

void runner_take(struct host *h, const struct runner_order *o);
void runner_arm(struct host *h);
void runner_started(struct host *h);
void runner_daemon_died(struct host *h);
void runner_host_died(struct host *h);
void runner_forget_all(struct host *h);	    /* its disk is lost */
void runner_forget_writers(struct host *h); /* those with volumes */
/* refuses a host port, some time from now */
void runner_refuse(struct host *h);
size_t runner_running(const struct host *h, const char *task_id);
/* Returns whether the follower runs in the namespace of a task that runs. */
bool runner_follows(const struct host *h, const char *task_id);

/* ---- supply.c ----------------------------------------------------------- */

void supply_take(struct host *h, const struct supply_order *o);
/* Fills in the keys of the images that the host gives to others. */
#define GIVEN_MAX (IMAGES + 4)
const struct bytes *supply_given(const struct host *h, uint64_t keys[GIVEN_MAX],
				 struct bytes *ret);
bool supply_has_content(const struct host *h, const char *id);
/* Removes an image behind the node's back, or fills the disk. */
void supply_disturb(struct host *h);
const char *supply_rest(const struct host *h, char *why, size_t size);

/* ---- kernel.c ----------------------------------------------------------- */

void kernel_want(struct host *h, const struct network_wanted *n);
void kernel_check_start(struct host *h, const struct container *c);
void kernel_daemon_died(struct host *h);
void kernel_host_died(struct host *h);
void kernel_fini(struct host *h);

/* ---- net.c, packets.c --------------------------------------------------- */

void net_init(struct world *w);
void net_fini(struct world *w);
void net_order(struct host *h, const struct link_order *o);
void net_daemon_died(struct host *h);
/* the host has lost its identity: all links end */
void net_forget(struct host *h);
void net_moved(struct host *h);
/* Cuts or restores the path from one host to another. */
void net_cut(struct world *w, int from, int to, bool cut);
void net_break_one(struct world *w);
bool net_path(const struct world *w, const struct host *from,
	      const struct host *to);
uint64_t net_latency_us(struct world *w);
struct host *net_host_at(struct world *w, const char *addr, unsigned *ret_port);

void packets_order(struct host *h, const struct gossip_order *o);
/* Lets the container's shim request the extension of its lease. */
void packets_plan_extension(struct host *h, struct container *c,
			    const struct runner_order *o);
void packets_fini(struct world *w);

/* ---- trust.c ------------------------------------------------------------ */

void trust_take_order(struct host *h, const struct trust_order *o);
void trust_reports_fini(struct world *w);

/* ---- ask.c -------------------------------------------------------------- */

struct answer {
	int status; /* 0: connection lost; -1: the client has given up */
	const char *body;
	size_t len;
};
typedef void (*answer_fn)(struct world *w, void *ctx, uint64_t arg,
			  const struct answer *a);
struct question {
	enum op op;
	const char *target;
	struct kv query[6];
	uint32_t query_count;
	const char *body;
	const char *key; /* idempotency key, or NULL */
	answer_fn fn;
	void *ctx;
	uint64_t arg;
	const char *source, *user_id; /* see struct request */
};
/* Returns the request's ID. fn is called once and must not send requests
 * itself. */
uint64_t ask(struct host *h, const struct question *q);
void ask_hang_up(struct world *w, uint64_t id);
void ask_take(struct host *h, const struct effect *e);
void ask_daemon_died(struct host *h);
void ask_fini(struct world *w);

/* ---- client.c, linear.c ------------------------------------------------- */

void clients_start(struct world *w);
void clients_stop(struct world *w);
void clients_fini(struct world *w);
/* Reads all services once more, through several managers. Returns false until
 * all are read. */
bool clients_read_all(struct world *w);
/* the cluster was replaced by another one */
void clients_forget(struct world *w);
/* A rollback, whose target the clients cannot know, is in the log. */
void clients_rolled_back(struct world *w, const struct service *from,
			 const struct service *to);
void clients_begin_with(struct world *w, const struct state *s);

enum op_kind { OP_READ = 1, OP_CREATE, OP_CAS, OP_REMOVE };
/* FAILED: because of the register's value; VOID: without any effect; UNKNOWN:
 * may still take effect. */
enum op_end { OP_OPEN, OP_OK, OP_FAILED, OP_UNKNOWN, OP_VOID };
struct op_record {
	enum op_kind kind;
	enum op_end end;
	uint64_t from, to; /* CAS: both; READ: to is the result; CREATE: to */
	uint64_t called, returned;
};
struct history {
	struct op_record *v;
	size_t count, cap;
	uint64_t clock;
	uint64_t first; /* initial value of the register */
};
/* Returns NULL if the history is linearizable. */
const char *linear_check(const struct history *h);

/* ---- admin.c ------------------------------------------------------------ */

void admin_start(struct world *w);
void admin_fini(struct world *w);
struct host *admin_leader(struct world *w); /* NULL: there is none */
const struct node_object *admin_node_of(struct world *w, const struct host *h);
void admin_role(struct world *w);
void admin_availability(struct world *w);
void admin_leave(struct world *w);
void admin_remove(struct world *w);
void admin_token(struct world *w);
void admin_root(struct world *w);
void admin_lock(struct world *w);
/* attach.c: attaches processes to a network, and detaches them */
void attach_some(struct world *w);
const char *attach_rest(struct world *w, const struct state *st, char *why,
			size_t size);
/* single.c: containers without a service; checks that their files stay */
void single_some(struct world *w);
void single_check_order(struct host *h, struct container *c,
			const struct runner_order *o);
const char *single_rest(const struct host *h, const struct container *c,
			const struct state *st, char *why, size_t size);
/* stack.c: deploys and removes a stack; checks that it is never half-made */
void stack_some(struct world *w);
void stack_check(struct host *h);
const char *stack_rest(const struct state *st, char *why, size_t size);
/* secret.c: changes a secret and its services; checks that data stays as long
 * as it is needed, and no longer */
void secret_some(struct world *w);
void secret_check(struct host *h);
const char *secret_rest(const struct state *s, char *why, size_t size);
/* schedule.c: a job with a schedule, and its rules */
void schedule_some(struct world *w);
void schedule_note_task(struct container *c, const struct task *t);
void schedule_check_change(struct host *h, const struct change *c);
const char *schedule_rest(struct world *w);
/* clones.c. clones_try() returns whether it has booted a copy of a host. */
bool clones_try(struct world *w);
void clones_check_step(struct host *h);
void clones_fini(struct world *w);
/* routes.c: services with routes, and their proxies */
void routes_some(struct world *w);
const char *routes_labels(struct world *w); /* of the cluster, as JSON; or "" */
void routes_take_order(struct host *h, const struct effect *e);
void checks_take_order(struct host *h, const struct host_check_order *o);
void routes_set_fault(struct host *h, enum proxy_fault fault);
void routes_report_soon(struct host *h);
void routes_forget(struct host *h);
bool routes_lead_to(const struct host *h, const char *task_id);
const char *routes_rest(struct world *w, const struct state *st, char *why,
			size_t size);
bool admin_may_lose(struct world *w, const struct host *h);
bool admin_has_formed(struct world *w);
bool admin_is_manager(const struct host *h); /* according to its disk */
/* Requests the state that is checked at the end. */
void admin_finish(struct world *w);

/* ---- data/ -------------------------------------------------------------- */

/* For all seeds. The report lists the transitions that none has reached. */
void transitions_check(struct world *w, const struct changes *all);
void transitions_report(void);

void data_init(struct world *w);
void data_fini(struct world *w);
void data_command(struct world *w);
void data_take_job(struct host *h, const struct volume_job *job);
void data_daemon_started(struct host *h);
void data_daemon_died(struct host *h);
void data_host_died(struct host *h);
void data_disk_lost(struct host *h);
void data_note_task(struct host *h, struct container *c, const struct task *t);
/* Returns NULL, or why the shim refuses the container's volumes. */
const char *data_mount(struct host *h, struct container *c);
void data_begin_run(struct host *h, struct container *c);
void data_write(struct host *h, const struct container *c);
/* After the faults: switches off all managers, a standby, or a home. Returns
 * whether the cluster has to come to rest again. */
bool data_try_outage(struct world *w);
bool data_try_calm(struct world *w);
bool data_try_links(struct world *w);
bool data_try_shop(struct world *w);
bool data_try_identity(struct world *w);
void identity_check_order(struct host *h, const struct runner_order *o);
/* The same for an incident that has to be listed as a problem. */
bool data_try_incident(struct world *w);
/* The user follows the remedy for a volume that no task's error may name: one
 * of a global service, or one that was reverted. */
void data_follow_problems(struct world *w);
bool data_is_job(const struct container *c);
/* Returns whether data_rest() checks the service of this name. */
bool data_has_service(const struct world *w, const char *name);
const char *data_rest(struct world *w, const struct state *st, char *why,
		      size_t size);

/* ---- deploy/ ------------------------------------------------------------ */

#define MISSING_IMAGE 5 /* in these seeds */
void deploy_init(struct world *w);
void deploy_fini(struct world *w);
void deploy_command(struct world *w);
void deploy_note_task(struct host *h, struct container *c,
		      const struct task *t);
const char *deploy_rest(struct world *w, const struct state *st, char *why,
			size_t size);
/* For all seeds: an entry that a node has applied, and a transaction that the
 * controllers have made of this state. */
void deploy_check_entry(struct host *h, uint64_t index,
			const struct changes *all);
void deploy_check_step(struct host *h, const struct state *st,
		       const struct tx *tx);

/* ---- plan.c ------------------------------------------------------------- */

void faults_start(struct world *w);
void faults_stop(struct world *w);

/* ---- check*.c ----------------------------------------------------------- */

void check_init(struct world *w);
void check_fini(struct world *w);
/* After each event of a node. */
void check_step(struct host *h);
void check_networks(struct host *h); /* of the leader's tables */
void check_started(struct host *h);
void check_ports(struct host *h, const struct host_port *v, size_t count);
void check_order(struct host *h, const struct runner_order *o);
void check_disk_lost(struct host *h);
/* Returns NULL if everything has reached the requested state, else why not. */
const char *check_rest(struct world *w);
uint64_t check_active_nodes(const struct state *s);
void check_end(struct world *w);
void check_dump(struct world *w);
void check_tables(struct host *h);
void check_update(struct host *h, const struct service *s,
		  struct task_span span);
const char *check_services(struct host *leader, char *why, size_t size);

/* Returns when the leader's tables first had the task as unwanted, or 0. */
uint64_t check_unwanted_us(struct world *w, const char *task_id);
bool check_is_obsolete(const struct host *h);

/* check_drain.c */
void check_session(struct host *h);
void check_unasked(struct world *w, const char *id);
void check_stop(struct host *h, const struct container *c);

/* check_items.c */
const char *check_items(const struct host *h, const struct state *st, char *why,
			size_t size);

/* check_raft.c */
void raft_view_init(struct world *w);
void raft_view_fini(struct world *w);
void raft_view_step(struct host *h);
void raft_view_started(struct host *h);
/* the cluster was replaced by another one */
void raft_view_reset(struct world *w);
void raft_view_sent(struct host *h, const struct raft_msg *m);
/* A leader got a read request; heard from a follower; confirmed reads. */
void raft_view_read(struct host *h, uint64_t seq);
void raft_view_heard(struct host *h, uint64_t id);
void raft_view_confirmed(struct host *h, uint64_t seq);
const char *raft_view_rest(struct world *w, char *why, size_t size);

#endif
