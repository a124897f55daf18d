/* swarm.c - creates, shows and updates the cluster object. */
#include <errno.h>

#include "core/api/control_impl.h"
#include "core/base/check.h"
#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/ca.h"
#include "core/manager/feature.h"
#include "core/manager/traffic.h"
#include "core/manager/validate/external_ca.h"
#include "core/model/proxy/access.h"
#include "core/model/host/encryption.h"
#include "core/model/log_limits.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/model/team/audit.h"

#define HISTORY_LIMIT 5
#define SNAPSHOT_INTERVAL 10000
#define SLOW_FOLLOWER_ENTRIES 500
#define ELECTION_TICK 10
#define HEARTBEAT_TICK 1
#define HEARTBEAT_PERIOD_NS (5 * NS_PER_S)
#define CERT_EXPIRY_NS (2160 * 3600 * NS_PER_S)
#define CERT_EXPIRY_MIN_NS (3600 * NS_PER_S)
#define SUBNET_SIZE 24
#define SUBNET_SIZE_MAX 29
#define DATA_PATH_PORT_MIN 1024
#define DATA_PATH_PORT_MAX 49151
#define POOLS_MAX 64

/*
 * Compose files, providers and other cluster software rarely use the first
 * range. The second is for hosts that have a route to all of 10.0.0.0/8. The
 * last is used only when the others are full.
 */
static const char *const default_pools[] = { "10.56.0.0/14", "172.27.0.0/16",
					     "10.0.0.0/8" };

/* ---- the cluster's settings --------------------------------------------- */

static void
default_u64(uint64_t *v, uint64_t otherwise)
{
	if (*v == 0)
		*v = otherwise;
}

static void
default_i64(int64_t *v, int64_t otherwise)
{
	if (*v == 0)
		*v = otherwise;
}

/* Sets absent settings to Docker's defaults. */
static void
control_cluster_defaults(struct cluster_spec *spec)
{
	struct opt_i64 *history = &spec->orchestration.task_history_limit;

	if (str_empty(spec->name))
		spec->name = "default";
	if (!history->set)
		*history = (struct opt_i64){ true, HISTORY_LIMIT };
	default_u64(&spec->raft.snapshot_interval, SNAPSHOT_INTERVAL);
	if (!spec->raft.keep_old_snapshots.set)
		spec->raft.keep_old_snapshots.set = true;
	default_u64(&spec->raft.log_entries_for_slow_followers,
		    SLOW_FOLLOWER_ENTRIES);
	default_i64(&spec->raft.election_tick, ELECTION_TICK);
	default_i64(&spec->raft.heartbeat_tick, HEARTBEAT_TICK);
	default_i64(&spec->dispatcher.heartbeat_period_ns, HEARTBEAT_PERIOD_NS);
	default_i64(&spec->ca.node_cert_expiry_ns, CERT_EXPIRY_NS);
}

/* Checks a cluster's spec. Returns 0, -EINVAL or -EOPNOTSUPP. */
static int
control_cluster_check(const struct state *s, const struct cluster_spec *spec,
		      struct err *e)
{
	int r;

	if (!str_empty(spec->name) && !str_eq(spec->name, "default"))
		return err_set(e, -EINVAL,
			       "swarm spec must be named \"default\"");
	if (spec->ca.node_cert_expiry_ns != 0 &&
	    spec->ca.node_cert_expiry_ns < CERT_EXPIRY_MIN_NS)
		return err_set(e, -EINVAL,
			       "minimum certificate expiry time is: 1h0m0s");
	if (spec->dispatcher.heartbeat_period_ns < 0)
		return err_set(e, -EINVAL,
			       "invalid cluster specification: the heartbeat "
			       "period cannot be negative");
	if (!str_empty(spec->ca.signing_ca_key) &&
	    str_empty(spec->ca.signing_ca_cert))
		return err_set(e, -EINVAL,
			       "invalid cluster specification: if a signing CA "
			       "key is provided, the signing CA cert must also "
			       "be provided");
	r = settings_check(OF_CLUSTER, &spec->labels, e);
	feature_each (f, check_settings)
		if (r == 0)
			r = (*f)->check_settings(s, &spec->labels, e);
	return r < 0 ? r : external_ca_check(&spec->ca, e);
}

void
control_swarm_inspect(struct control *c)
{
	const struct cluster *cluster = state_cluster(c->env->state);

	check(cluster); /* the state of an initialized swarm has one */
	control_reply_object(c, &cluster_type, cluster);
}

/* Earlier releases stored any driver, which must not block other changes. */
static int
check_new_logs(const struct driver *was, const struct driver *now,
	       struct err *e)
{
	if (was != NULL && now != NULL && model_equal(&driver_type, was, now))
		return 0;
	return log_limits_check(now, e);
}

/* Reads and checks the spec of an update. On failure sets the reply. */
bool
control_read_update(struct control *c, struct cluster_spec *ret)
{
	const struct cluster *from = state_cluster(c->env->state);
	struct err e;
	int r;

	check(from);
	if (!control_version(c, &from->head) ||
	    !control_body(c, &cluster_spec_type, ret))
		return false;
	/* docker-py sends only what its caller has named. */
	model_json_keep(
		&cluster_spec_type,
		(struct bytes){ (const uint8_t *)c->r->body, c->r->body_len },
		&from->spec, c->a, ret);
	ret->labels = settings_update(&from->spec.labels, &ret->labels, c->a);
	r = control_cluster_check(c->env->state, ret, &e);
	if (r == 0)
		r = check_new_logs(from->spec.task_defaults.log_driver,
				   ret->task_defaults.log_driver, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	return r == 0;
}

static int
check_data_port(uint64_t port, struct err *e)
{
	if (port >= DATA_PATH_PORT_MIN && port <= DATA_PATH_PORT_MAX)
		return 0;
	return err_set(e, -EINVAL,
		       "Invalid data path port number: %llu, must be between "
		       "%d and %d",
		       (unsigned long long)port, DATA_PATH_PORT_MIN,
		       DATA_PATH_PORT_MAX);
}

/* Only the request has a label that was set to an empty value. */
static void
replace_kept_access(struct control *c, struct cluster *to)
{
	struct cluster_spec sent = { 0 };

	if (control_body(c, &cluster_spec_type, &sent))
		access_replace_kept(to, &sent.labels);
}

/* Reads ?dataPathPort=N, which belongs to the cluster and not to its spec. It
 * must differ from the nodes' gossip ports, which are UDP, too. */
static bool
read_data_port(struct control *c, uint64_t *ret)
{
	const struct state *s = c->env->state;
	const uint64_t port = c->r->params.data_path_port.v;
	struct err e;

	if (!c->r->params.data_path_port.set)
		return true;
	if (check_data_port(port, &e) < 0) {
		control_error(c->ret, 400,
			      "Invalid data path port number: %llu, must be "
			      "between %d and %d",
			      (unsigned long long)port, DATA_PATH_PORT_MIN,
			      DATA_PATH_PORT_MAX);
		return false;
	}
	state_each (struct node_object, n, s, OBJECT_NODE) {
		if (n->gossip_port != port)
			continue;
		control_error(c->ret, 400,
			      "Invalid data path port number: %llu, the node "
			      "%s uses that UDP port for gossip",
			      (unsigned long long)port,
			      str_or(n->description.hostname, n->head.id));
		return false;
	}
	*ret = port;
	return true;
}

/* A user's choice ends the leader's switch. Removing the setting is no choice
 * of plain text. */
static void
update_encryption(const struct state *s, struct cluster *to)
{
	if (!encryption_is_set(to) && traffic_of(s) == TRAFFIC_ENCRYPTED)
		encryption_set(to, "auto");
	if (!str_eq(kvs_get(&to->spec.labels, LABEL_ENCRYPTION),
		    kvs_get(&state_cluster(s)->spec.labels, LABEL_ENCRYPTION)))
		encryption_end_switch(to);
}

void
control_swarm_update(struct control *c)
{
	const struct cluster *from = state_cluster(c->env->state);
	struct cluster_spec spec;
	struct cluster *to;
	uint64_t port = from->data_path_port;

	if (!read_data_port(c, &port) || !control_read_update(c, &spec))
		return;
	if (str_empty(spec.name))
		spec.name = "default";
	to = object_clone(from);
	control_ca_update(c, from, &spec, to);
	/* A root that was given is in the cluster object now; the spec is shown
	 * to clients and must not contain its key. */
	spec.ca.signing_ca_cert = spec.ca.signing_ca_key = NULL;
	model_copy(&cluster_spec_type, &spec, object_arena(to), &to->spec);
	update_encryption(c->env->state, to);
	to->data_path_port = port;
	replace_kept_access(c, to);
	tx_put(&c->ret->tx, to, from->head.version.index);
	control_propose(c, 200, "");
}

/* ---- init --------------------------------------------------------------- */

struct init {
	const char *listen_addr;
	const char *advertise_addr;
	const char *data_path_addr;
	uint64_t data_path_port;
	struct strings pools;
	uint64_t subnet_size;
	bool force_new_cluster;
	struct cluster_spec cluster_spec;
	bool auto_lock;
	int availability;
	const char *restore;
	bool new_identity;
	int64_t restore_to;
};

/* clang-format off */
#define THIS struct init
LOCAL_TYPE(init, "InitRequest",
	STRING(listen_addr, "ListenAddr", 1, 0),
	STRING(advertise_addr, "AdvertiseAddr", 2, 0),
	STRING(data_path_addr, "DataPathAddr", 3, 0),
	U64(data_path_port, "DataPathPort", 4, 0),
	STRINGS(pools, "DefaultAddrPool", 5, 0),
	U64(subnet_size, "SubnetSize", 6, 0),
	BOOL(force_new_cluster, "ForceNewCluster", 7, 0),
	STRUCT(cluster_spec, "Spec", 8, 0, cluster_spec),
	BOOL(auto_lock, "AutoLockManagers", 9, 0),
	ENUM(availability, "Availability", 10, 0, node_availability),
	STRING(restore, "Restore", 11, 0),
	BOOL(new_identity, "NewIdentity", 12, 0),
	I64(restore_to, "RestoreTo", 13, 0));
#undef THIS
/* clang-format on */

static int
check_pools(const struct init *i, struct err *e)
{
	uint64_t size = i->subnet_size ? i->subnet_size : SUBNET_SIZE;

	if (i->subnet_size > SUBNET_SIZE_MAX)
		return err_set(
			e, -EINVAL, "invalid SubnetSize %llu: want at most %d",
			(unsigned long long)i->subnet_size, SUBNET_SIZE_MAX);
	if (i->pools.count > POOLS_MAX)
		return err_set(e, -EINVAL,
			       "invalid DefaultAddrPool: want at most %d pools",
			       POOLS_MAX);
	for (uint32_t k = 0; k < i->pools.count; k++) {
		const char *pool = i->pools.v[k];
		struct ip_net net;

		if (!ip_net_parse(pool, &net) || !ip_is_v4(&net.ip))
			return err_set(e, -EINVAL,
				       "invalid DefaultAddrPool \"%s\": want "
				       "an IPv4 subnet as 10.0.0.0/8",
				       pool);
		if (net.bits > 96 + size)
			return err_set(e, -EINVAL,
				       "invalid CIDR \"%s\": the subnet size "
				       "%llu is larger than the pool",
				       pool, (unsigned long long)size);
	}
	return 0;
}

static int
check_init(const struct init *i, struct err *e)
{
	int r = control_cluster_check(NULL, &i->cluster_spec, e);

	if (r == 0)
		r = log_limits_check(i->cluster_spec.task_defaults.log_driver,
				     e);
	if (r < 0)
		return r;
	if (str_empty(i->restore) && i->cluster_spec.ca.external.count > 0 &&
	    str_empty(i->cluster_spec.ca.external.v[0].ca_cert))
		return err_set(
			e, -EINVAL,
			"a new cluster needs the root certificate of its "
			"external CA: add cacert=FILE to --external-ca");
	if (i->data_path_port != 0)
		r = check_data_port(i->data_path_port, e);
	return r < 0 ? r : check_pools(i, e);
}

static void
put_keys(struct cluster *o, const struct init *i,
	 const struct cluster_start *start)
{
	struct arena *a = object_arena(o);
	struct gossip_key *key = arena_alloc(a, sizeof(*key));

	ca_set_root(o, &start->root);
	ca_make_tokens(o, start->secrets);
	key->secret.p = arena_dup(a, start->gossip_key, CLUSTER_KEY_BYTES);
	key->secret.len = CLUSTER_KEY_BYTES;
	key->made_at = start->now_ns;
	o->gossip_keys.v = key;
	o->gossip_keys.count = 1;
	o->spec.encryption.auto_lock_managers |= i->auto_lock;
	if (!o->spec.encryption.auto_lock_managers)
		return;
	o->unlock_key.p = arena_dup(a, start->unlock_key, CLUSTER_KEY_BYTES);
	o->unlock_key.len = CLUSTER_KEY_BYTES;
}

static void
put_cluster(struct control *c, const struct init *i,
	    const struct cluster_start *start)
{
	struct cluster *o = object_new(OBJECT_CLUSTER);
	struct arena *a = object_arena(o);
	struct cluster_spec spec = i->cluster_spec;

	control_cluster_defaults(&spec);
	o->head.id = arena_strdup(a, start->cluster_id);
	model_copy(&cluster_spec_type, &spec, a, &o->spec);
	o->subnet_size = i->subnet_size ? i->subnet_size : SUBNET_SIZE;
	o->data_path_port =
		i->data_path_port ? i->data_path_port : DATA_PATH_PORT;
	o->default_addr_pool = strings_copy(&i->pools, a);
	for (size_t k = 0; i->pools.count == 0 && k < ARRAY_LEN(default_pools);
	     k++)
		strings_add(&o->default_addr_pool, a, default_pools[k]);
	o->prefers_ingress = true;
	o->kept_access = arena_alloc(a, sizeof(*o->kept_access));
	put_keys(o, i, start);
	tx_put(&c->ret->tx, o, TX_ABSENT);
}

static void
put_node(struct control *c, const struct init *i,
	 const struct cluster_start *start)
{
	struct node_object *o = object_new(OBJECT_NODE);
	struct arena *a = object_arena(o);

	o->head.id = arena_strdup(a, start->node_id);
	o->spec.role = ROLE_MANAGER;
	o->spec.availability = i->availability ? i->availability : NODE_ACTIVE;
	o->role = ROLE_MANAGER;
	o->status.state = NODE_READY;
	o->status.addr = arena_strdup(a, start->addr);
	o->raft_id = start->raft_id;
	o->manager_addr = arena_strdup(a, start->manager_addr);
	o->gossip_port = start->gossip_port;
	o->cert_expiry = start->cert_expiry;
	o->used_subnets.v =
		arena_array(a, start->used_subnets.count, sizeof(char *));
	o->used_subnets.count = start->used_subnets.count;
	for (uint32_t k = 0; k < start->used_subnets.count; k++)
		o->used_subnets.v[k] =
			arena_strdup(a, start->used_subnets.v[k]);
	model_copy(&node_description_type, c->env->description, a,
		   &o->description);
	tx_put(&c->ret->tx, o, TX_ABSENT);
}

/* Their IDs are their names, so that a spec may use either. */
static void
put_network(struct control *c, const char *name, const char *driver)
{
	struct network *o = object_new(OBJECT_NETWORK);
	struct kvs none = { 0 };

	o->head.id = name;
	o->name = name;
	o->driver = driver;
	o->labels = kvs_with(&none, object_arena(o),
			     "com.docker.swarm.predefined", "true");
	tx_put(&c->ret->tx, o, TX_ABSENT);
}

/* The network of the routing mesh. The allocator gives it the first subnet. */
static void
put_ingress(struct control *c)
{
	struct network *o = object_new(OBJECT_NETWORK);
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	o->head.id = arena_strdup(object_arena(o), id);
	o->name = "ingress";
	o->driver = "overlay";
	o->ingress = true;
	tx_put(&c->ret->tx, o, TX_ABSENT);
}

static bool
read_init(struct control *c, struct init *ret)
{
	struct err e;
	int r;

	*ret = (struct init){ 0 };
	if (c->r->body_len > 0 && !control_body(c, &init_type, ret))
		return false;
	r = check_init(ret, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	return r == 0;
}

bool
control_init_read(const struct control_env *env, const struct request *r,
		  struct arena *a, struct init_params *ret,
		  struct control_reply *reply)
{
	struct control c = { env, r, reply, a };
	struct cluster_spec spec;
	struct init i;

	if (!read_init(&c, &i))
		return false;
	spec = i.cluster_spec;
	control_cluster_defaults(&spec);
	*ret = (struct init_params){
		.listen_addr = i.listen_addr,
		.advertise_addr = i.advertise_addr,
		.data_path_addr = i.data_path_addr,
		.force_new_cluster = i.force_new_cluster,
		.restore = i.restore,
		.new_identity = i.new_identity,
		.restore_to = i.restore_to,
		.cert_expiry_ns = spec.ca.node_cert_expiry_ns,
		.ca = spec.ca,
		.root = spec.ca.external.count > 0
				? spec.ca.external.v[0].ca_cert
				: NULL,
	};
	return true;
}

void
control_init(const struct control_env *env, const struct request *r,
	     const struct cluster_start *start, struct control_reply *ret)
{
	struct arena a;
	struct control c = { env, r, ret, &a };
	struct init i;

	check(env->description);
	arena_init(&a);
	if (read_init(&c, &i)) {
		put_cluster(&c, &i, start);
		put_node(&c, &i, start);
		put_network(&c, "host", "host");
		put_network(&c, "none", "null");
		put_network(&c, "bridge", "bridge");
		put_ingress(&c);
		control_propose(&c, 200,
				arena_printf(&a, "\"%s\"\n", start->node_id));
	}
	arena_fini(&a);
}
