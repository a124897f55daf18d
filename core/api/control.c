/*
 * control.c - maps operations to their handlers, and has what these share:
 * replies, errors, finding objects by ID or name.
 */
#include "core/api/control.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/impact/impact.h"
#include "core/api/rights/rights.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/manager/homes/alias.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/protocol/http_text.h"
#include "core/protocol/stack.h"

#define NOT_A_MANAGER                                                          \
	"This node is not a swarm manager. Use \"swarm init\" or \"swarm "     \
	"join\" to connect this node to swarm and try again."

/* ---- replies ------------------------------------------------------------ */

void
control_reply_fini(struct control_reply *r)
{
	mem_free(r->why);
	tx_fini(&r->tx);
	buf_fini(&r->body);
	*r = (struct control_reply){ 0 };
}

void
control_error_text(struct control_reply *r, int status, const char *msg)
{
	check(status >= 400 && status < 600);
	tx_fini(&r->tx);
	r->tx = (struct tx){ 0 };
	r->propose = false;
	r->status = status;
	buf_clear(&r->body);
	http_put_message(&r->body, msg);
	mem_free(r->why);
	r->why = mem_strdup(msg);
}

void
control_error(struct control_reply *r, int status, const char *fmt, ...)
{
	char msg[ERR_MSG_MAX * 2];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(msg, sizeof(msg), fmt, ap); /* may be truncated */
	va_end(ap);
	control_error_text(r, status, msg);
}

bool
control_refuse(struct control *c, int status, const char *why)
{
	control_error(c->ret, status, "%s", why);
	return false;
}

void
control_rpc_error(struct control_reply *ret, enum rpc_code code,
		  const char *fmt, ...)
{
	static const struct {
		const char *name;
		int status;
	} codes[] = {
		[RPC_INVALID_ARGUMENT] = { "InvalidArgument", 400 },
		[RPC_FAILED_PRECONDITION] = { "FailedPrecondition", 400 },
		[RPC_NOT_FOUND] = { "NotFound", 404 },
		[RPC_ALREADY_EXISTS] = { "AlreadyExists", 409 },
		[RPC_UNIMPLEMENTED] = { "Unimplemented", 501 },
		[RPC_UNKNOWN] = { "Unknown", 500 },
	};
	char msg[ERR_MSG_MAX * 2];
	va_list ap;

	check(code >= 1 && code < ARRAY_LEN(codes));
	va_start(ap, fmt);
	(void)vsnprintf(msg, sizeof(msg), fmt, ap); /* may be truncated */
	va_end(ap);
	control_error(ret, codes[code].status, "rpc error: code = %s desc = %s",
		      codes[code].name, msg);
	mem_free(ret->why);
	ret->why = mem_strdup(msg);
}

void
control_spec_error(struct control_reply *ret, int code, const char *why)
{
	check(code < 0);
	if (code == -EOPNOTSUPP)
		control_error(ret, 501, "%s", why);
	else if (code == -ENOENT)
		control_error(ret, 404, "%s", why);
	else if (code == -EAGAIN)
		control_error(ret, 409, "%s", why);
	else if (code == -ENETDOWN)
		control_rpc_error(ret, RPC_FAILED_PRECONDITION, "%s", why);
	else
		control_rpc_error(ret, RPC_INVALID_ARGUMENT, "%s", why);
}

void
control_refused(int code, const char *why, struct control_reply *ret)
{
	if (code == -ESTALE)
		control_rpc_error(ret, RPC_UNKNOWN, "update out of sequence");
	else if (code == -EEXIST)
		control_rpc_error(ret, RPC_ALREADY_EXISTS, "%s", why);
	else if (code == -ENOENT)
		control_rpc_error(ret, RPC_NOT_FOUND, "%s", why);
	else
		control_rpc_error(ret, RPC_UNKNOWN, "%s", why);
}

void
control_reply_object(struct control *c, const struct type *t,
		     const void *object)
{
	c->ret->status = 200;
	model_json_write(t, object, &c->ret->body);
	buf_putc(&c->ret->body, '\n');
}

bool
control_page_is_open(const struct control_page *p)
{
	return p->next < p->count;
}

void
control_page_fini(struct control_page *p)
{
	for (size_t i = 0; i < p->count; i++)
		object_unref(p->all[i]);
	mem_free(p->all);
	*p = (struct control_page){ .piece = p->piece };
}

static void
open_page(struct control_page *p, struct object_span from)
{
	p->all = mem_new_array(from.count, sizeof(*p->all));
	for (size_t i = 0; i < from.count; i++)
		p->all[i] = object_ref(from.v[i]);
	p->count = from.count;
}

void
control_list_begin(struct control *c, struct object_span from,
		   struct control_list *ret)
{
	struct control_page *p = c->env->page;

	*ret = (struct control_list){ .c = c,
				      .objects = from,
				      .end = from.count };
	if (p != NULL && p->count == 0 && from.count > p->piece)
		open_page(p, from);
	if (p != NULL && p->count > 0) {
		ret->objects = (struct object_span){ p->all, p->count };
		ret->next = p->next;
		ret->end = min_u64(p->next + p->piece, p->count);
		ret->comma = p->comma;
	}
	if (ret->next == 0)
		buf_putc(&c->ret->body, '[');
}

const void *
control_list_each(struct control_list *l)
{
	return l->next < l->end ? l->objects.v[l->next++] : NULL;
}

struct buf *
control_list_next(struct control_list *l)
{
	struct buf *out = &l->c->ret->body;

	if (l->comma)
		buf_putc(out, ',');
	l->comma = true;
	return out;
}

void
control_list_put(struct control_list *l, const struct type *t,
		 const void *object)
{
	model_json_write(t, object, control_list_next(l));
}

void
control_list_end(struct control_list *l)
{
	struct control_page *p = l->c->env->page;

	check(l->next == l->end);
	l->c->ret->status = 200;
	if (p != NULL && p->count > 0) {
		p->next = l->end;
		p->comma = l->comma;
	}
	if (l->end == l->objects.count)
		buf_puts(&l->c->ret->body, "]\n");
}

void
control_reply_text(struct control *c, const char *body)
{
	c->ret->status = 200;
	buf_puts(&c->ret->body, body);
}

void
control_propose(struct control *c, int status, const char *body)
{
	check(c->ret->tx.count > 0);
	c->ret->propose = true;
	c->ret->status = status;
	c->ret->tx.wall_ns = c->env->now.wall_ns;
	buf_puts(&c->ret->body, body);
}

/* ---- reading requests --------------------------------------------------- */

/* Unsupported fields of a spec, reported by the flag that sets them. */
static const struct {
	const char *path_end;
	const char *flag;
} later[] = {
	{ "Privileges", "--credential-spec (and other privileges)" },
	{ "GenericResources", "--generic-resource" },
	{ "SwapBytes", "--memory-swap" },
	{ "MemorySwappiness", "--memory-swappiness" },
	{ "IPv6Address", "--ip6" },
	{ "LinkLocalIPs", "--link-local-ip" },
	{ "Links", "--link" },
	{ "DriverOpts", "--driver-opt" },
	{ "GwPriority", "--gw-priority" },
	{ "SigningCACert", "--ca-cert" },
	{ "SigningCAKey", "--ca-key" },
};

static void
body_error(struct control *c, const struct err *e)
{
	const char *why = e->msg;
	const char *path = arena_strndup(c->a, why, strcspn(why, ":"));

	if (e->reason != REASON_NOT_SUPPORTED) {
		control_error(c->ret, 400, "%s", why);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(later); i++) {
		if (!str_ends(path, later[i].path_end))
			continue;
		control_error(c->ret, 501, "%s is not supported yet",
			      later[i].flag);
		return;
	}
	control_error(c->ret, 501, "%s", why);
}

bool
control_body(struct control *c, const struct type *t, void *ret)
{
	const char *body = c->r->body;
	struct err e;

	if (!body || c->r->body_len == 0) {
		control_error(c->ret, 400,
			      "the request has no body: want a %s as JSON",
			      t->name);
		return false;
	}
	if (model_json_read(t, body, c->r->body_len, c->a, ret, &e) == 0)
		return true;
	body_error(c, &e);
	return false;
}

bool
control_version(struct control *c, const struct object *object)
{
	const struct opt_u64 version = c->r->params.version;

	if (!version.set) {
		control_error(c->ret, 400,
			      "invalid %s version '': want a number",
			      object_type_name(object->type));
		return false;
	}
	if (version.v == object->version.index)
		return true;
	control_refused(-ESTALE, "", c->ret);
	return false;
}

bool
control_knows_spec(struct control *c, const struct object *object,
		   uint64_t spec_version)
{
	const uint64_t version = c->r->params.version.v;

	if (version > spec_version && version >= object->made &&
	    version < object->version.index)
		return true;
	return control_version(c, object);
}

/* ---- filters ------------------------------------------------------------ */

bool
control_filters(struct control *c, const char *const *allowed,
		struct filters *ret)
{
	struct err e;

	if (filters_read(c->r->params.filters, allowed, c->a, ret, &e) == 0)
		return true;
	control_error(c->ret, 400, "%s", e.msg);
	return false;
}

bool
control_filter_prefix(const struct filters *f, const char *key, const char *s)
{
	const struct strings *values = filters_get(f, key);

	if (!values)
		return true;
	for (uint32_t i = 0; i < values->count; i++)
		if (str_starts(str_or(s, ""), values->v[i]))
			return true;
	return false;
}

static bool
is_word(const char *const *words, const char *s)
{
	for (; *words; words++)
		if (!strcmp(*words, s))
			return true;
	return false;
}

bool
control_filter_words(struct control *c, const struct filters *f,
		     const char *key, const char *const *words)
{
	const struct strings *values = filters_get(f, key);

	for (uint32_t i = 0; values && i < values->count; i++) {
		if (is_word(words, values->v[i]))
			continue;
		control_error(c->ret, 400, "Invalid %s filter: '%s'", key,
			      values->v[i]);
		return false;
	}
	return true;
}

/* ---- finding objects ---------------------------------------------------- */

struct found {
	const void *first;
	size_t count;
};

const char *
control_asker(const struct control *c)
{
	return str_or(c->r->node_id, str_or(c->env->node_id, ""));
}

/* Requests do not see a removed network that some tasks still use, nor those of
 * other hosts. */
static bool
is_hidden(const struct control *c, const struct object *o)
{
	const struct network *n = (const struct network *)o;

	return o->type == OBJECT_NETWORK &&
	       (n->leaving ||
		(n->node_id != NULL && !str_eq(n->node_id, control_asker(c))));
}

/* Returns the name under which the tables have an object that requests call by
 * name: a network of the asking host goes before one of the swarm. */
static const char *
unique_name(const struct control *c, enum object_type type, const char *name)
{
	const char *own;

	if (type != OBJECT_NETWORK)
		return name;
	own = network_name_on(control_asker(c), name, c->a);
	return state_named(c->env->state, type, own) != NULL ? own : name;
}

static struct found
find_by(const struct control *c, enum object_type type, const char *text,
	bool by_name)
{
	size_t count = state_count(c->env->state, type);
	struct found f = { 0 };

	if (by_name && type == OBJECT_SERVICE) {
		const void *s = state_named(c->env->state, type, text);

		if (s != NULL && str_eq(object_name(s, c->a), text))
			return (struct found){ s, 1 };
	}
	for (size_t i = 0; i < count; i++) {
		const struct object *o = state_at(c->env->state, type, i);
		bool hit = by_name ? str_eq(object_name(o, c->a), text)
				   : str_starts(o->id, text);

		if (!hit || is_hidden(c, o))
			continue;
		if (f.count++ == 0)
			f.first = o;
	}
	return f;
}

static struct found
find_all(const struct control *c, enum object_type type, const char *id)
{
	struct found f = { 0 };

	if (!c->env->state || str_empty(id))
		return f;
	f.first = state_get(c->env->state, type, id);
	f.count = f.first != NULL && !is_hidden(c, f.first);
	if (f.count == 0)
		f = find_by(c, type, unique_name(c, type, id), true);
	if (f.count == 0)
		f = find_by(c, type, id, false);
	return f;
}

const void *
control_match(const struct control *c, enum object_type type, const char *id)
{
	struct found f = find_all(c, type, id);

	return f.count == 1 ? f.first : NULL;
}

const void *
control_find(struct control *c, enum object_type type, const char *id)
{
	const char *kind = object_type_name(type);
	struct found f = find_all(c, type, id);

	if (f.count == 1)
		return f.first;
	if (f.count == 0)
		control_error(c->ret, 404, "%s %s not found", kind, id);
	else
		control_error(c->ret, 400,
			      "%s %s is ambiguous (%zu matches found)", kind,
			      id, f.count);
	return NULL;
}

/* ---- dispatch ----------------------------------------------------------- */

static void
refuse_target(struct control *c)
{
	control_error(c->ret, 501, "%s is not supported yet", c->r->target);
}

/* Handles the operations at OP_AT_CONTROL and all that change the swarm. */
static void (*const handlers[OP_END])(struct control *c) = {
	[OP_VERSION] = control_system_version,
	[OP_INFO] = control_system_info,
	[OP_SWARM_INSPECT] = control_swarm_inspect,
	[OP_SWARM_UPDATE] = control_swarm_update,
	[OP_SWARM_UNLOCK_KEY] = control_unlock_key,
	[OP_TOKEN_CREATE] = control_token_create,
	[OP_SWARM_OVERVIEW] = control_overview,
	[OP_SWARM_PROBLEMS] = control_problem_list,
	[OP_PROBLEM_ACKNOWLEDGE] = control_problem_acknowledge,
	[OP_PROMISE_LIST] = control_promise_list,
	[OP_NODE_LIST] = control_node_list,
	[OP_NODE_INSPECT] = control_node_inspect,
	[OP_NODE_UPDATE] = control_node_update,
	[OP_NODE_REMOVE] = control_node_remove,
	[OP_SERVICE_LIST] = control_service_list,
	[OP_SERVICE_CREATE] = control_service_create,
	[OP_SERVICE_INSPECT] = control_service_inspect,
	[OP_SERVICE_UPDATE] = control_service_update,
	[OP_SERVICE_REMOVE] = control_service_remove,
	[OP_SERVICE_REBALANCE] = control_service_rebalance,
	[OP_SERVICE_RUN] = control_service_run,
	[OP_SERVICE_RUNS] = control_service_runs,
	[OP_TASK_LIST] = control_task_list,
	[OP_TASK_INSPECT] = control_task_inspect,
	[OP_NETWORK_LIST] = control_network_list,
	[OP_NETWORK_INSPECT] = control_network_inspect,
	[OP_NETWORK_CREATE] = control_network_create,
	[OP_NETWORK_REMOVE] = control_network_remove,
	[OP_NETWORK_PRUNE] = control_network_prune,
	[OP_NETWORK_CONNECT] = control_attach,
	[OP_NETWORK_DISCONNECT] = control_attach,
	[OP_CONTAINER_CREATE] = control_container_create,
	[OP_CONTAINER_REMOVE] = control_container_remove,
	[OP_CONTAINER_RENAME] = control_container_rename,
	[OP_CONTAINER_UPDATE] = control_container_update,
	[OP_TASK_CREATE] = control_task_create,
	[OP_TASK_REMOVE] = control_task_remove,
	[OP_REGISTRY_LIST] = control_registry_list,
	[OP_REGISTRY_ADD] = control_registry_add,
	[OP_REGISTRY_TRUST] = control_registry_trust,
	[OP_REGISTRY_REMOVE] = control_registry_remove,
	[OP_SECRET_LIST] = control_secret_list,
	[OP_CONFIG_LIST] = control_secret_list,
	[OP_SECRET_INSPECT] = control_secret_inspect,
	[OP_SECRET_CREATE] = control_secret_new,
	[OP_SECRET_UPDATE] = control_secret_update,
	[OP_SECRET_REMOVE] = control_secret_remove,
	[OP_CONFIG_INSPECT] = control_secret_inspect,
	[OP_CONFIG_CREATE] = control_secret_new,
	[OP_CONFIG_UPDATE] = control_secret_update,
	[OP_CONFIG_REMOVE] = control_secret_remove,
	[OP_STACK_STOP] = control_stack_stop,
	[OP_STACK_START] = control_stack_start,
	[OP_STACK_RESTART] = control_stack_restart,
	[OP_STACK_RUN] = control_stack_run,
	[OP_SWARM_VOLUMES] = control_volume_list,
	[OP_VOLUME_MOVE] = control_volume_move,
	[OP_VOLUME_ABANDON] = control_volume_abandon,
	[OP_VOLUME_PROMOTE] = control_volume_promote,
	[OP_VOLUME_UNDELETE] = control_volume_undelete,
	[OP_DATA_LIST] = control_data_list,
	[OP_DATA_WARNINGS] = control_data_warnings,
	[OP_VOLUME_DISCARD] = control_volume_discard,
	[OP_MOVE_INSPECT] = control_move_inspect,
	[OP_NODE_DRAIN] = control_node_drain,
	[OP_SERVICE_TIES] = control_service_ties,
	[OP_NOT_SUPPORTED] = refuse_target,
};

static const struct control_handler *
feature_handler(enum op op)
{
	feature_each (f, handlers)
		for (size_t i = 0; (*f)->handlers[i].run != NULL; i++)
			if ((*f)->handlers[i].op == op)
				return &(*f)->handlers[i];
	unreachable();
}

void
control_amend(struct control *c, struct stack_answer *said)
{
	struct impacts own = { 0 },
		       *impacts = said != NULL ? &said->impacts : &own;

	if (c->ret->is_amended)
		return;
	c->ret->is_amended = true;
	if (!rights_allow_change(c))
		return;
	impact_of(c, impacts);
	if (!impact_allows(c, impacts))
		return;
	if (c->r->op != OP_STACK_RESTORE) /* its answer has them */
		impact_warn(c, &own);
	feature_each (f, amend)
		if (c->ret->status < 400)
			(*f)->amend(c, said);
	control_audit(c, said);
}

void
control_reply_dry_run(struct control *c, const char *body)
{
	struct impacts all = { 0 };

	impact_of(c, &all);
	tx_fini(&c->ret->tx);
	c->ret->tx = (struct tx){ 0 };
	control_reply_text(c, body);
	impact_warn(c, &all);
}

void
control_audit(struct control *c, struct stack_answer *said)
{
	c->ret->is_amended = true;
	feature_each (f, audit)
		if (c->ret->status < 400)
			(*f)->audit(c, said);
}

/* Returns whether the operation needs a swarm. */
static bool
needs_state(const struct op_row *row)
{
	return row->by == OP_BY_LEADER || row->forward == OP_FORWARD_ATTACH;
}

/* Other replies contain the users' stored objects, which must not change. */
static bool
has_messages(const struct control *c)
{
	static const enum op reports[] = {
		OP_APPLICATION_LIST, OP_BACKUP_JOB_LIST, OP_DATA_LIST,
		OP_DATA_WARNINGS,    OP_DRILL_LIST,	 OP_FILL_INSPECT,
		OP_MOVE_INSPECT,     OP_NODE_DRAIN,	 OP_POINT_LIST,
		OP_PROMISE_LIST,     OP_SERVICE_TIES,	 OP_STACK_HISTORY,
		OP_STACK_PROGRESS,   OP_STACK_RISKS,
	};

	for (size_t i = 0; i < ARRAY_LEN(reports); i++)
		if (c->r->op == reports[i])
			return !c->r->params.variables;
	return c->ret->status >= 400 || op_has_receipt(c->r->op);
}

static void
use_aliases(struct control *c)
{
	const char *body = buf_cstr(&c->ret->body);
	const char *shown = alias_text(c->env->state, body, c->a);

	if (shown == body)
		return;
	buf_clear(&c->ret->body);
	buf_puts(&c->ret->body, shown);
}

void
control_request(const struct control_env *env, const struct request *r,
		struct control_reply *ret)
{
	struct arena a;
	struct control c = { env, r, ret, &a };
	void (*run)(struct control * c);
	struct err e;

	check((size_t)r->op < ARRAY_LEN(handlers));
	run = handlers[r->op];
	if (run == NULL)
		run = feature_handler(r->op)->run;
	arena_init(&a);
	if (env->state == NULL && needs_state(op_row(r->op)))
		control_error(ret, 503, NOT_A_MANAGER);
	else if (env->state != NULL && op_has_receipt(r->op) &&
		 upgrade_check(env->state, op_row(r->op)->since, &e) < 0)
		control_error(ret, 503, "%s", e.msg);
	else
		run(&c);
	check(ret->status != 0);
	if (ret->propose) {
		check(op_has_receipt(r->op));
		check(!r->params.dry_run);
		control_amend(&c, NULL);
	}
	if (env->state != NULL && ret->body.len > 0 && has_messages(&c))
		use_aliases(&c);
	arena_fini(&a);
}
