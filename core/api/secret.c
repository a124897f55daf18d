/*
 * secret.c - secrets and configs: list, inspect, create, update,
 * remove. Both have the same handlers. No answer has the data of a secret.
 */
#include "core/api/secret.h"

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/manager/references.h"

static enum object_type
type_of(const struct control *c)
{
	return op_row(c->r->op)->on_configs ? OBJECT_CONFIG : OBJECT_SECRET;
}

/* ---- reading ------------------------------------------------------------- */

/* Returns o as the API shows it. */
static struct content_owner
shown(const struct control *c, const struct content_owner *o)
{
	struct content_owner to = *o;

	if (o->head.type == OBJECT_CONFIG)
		to.spec.data = control_secret_content(c->env->state, o)->data;
	return to;
}

/* As in Docker, it is enough if one of these three filters matches. */
static bool
is_named(const struct filters *f, const struct content_owner *o)
{
	const struct strings *names = filters_get(f, "names");
	const struct strings *starts = filters_get(f, "name");
	const struct strings *ids = filters_get(f, "id");

	if (names == NULL && starts == NULL && ids == NULL)
		return true;
	return (names != NULL && filters_match(f, "names", o->spec.name)) ||
	       (starts != NULL &&
		control_filter_prefix(f, "name", o->spec.name)) ||
	       (ids != NULL && control_filter_prefix(f, "id", o->head.id));
}

void
control_secret_list(struct control *c)
{
	static const char *const allowed[] = { "names", "id", "label", "name",
					       NULL };
	enum object_type type = type_of(c);
	bool secrets = type == OBJECT_SECRET;
	const struct content_owner *o;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, secrets ? allowed : allowed + 1, &f))
		return;
	control_list_begin(c, state_all(c->env->state, type), &l);
	while ((o = control_list_each(&l)) != NULL) {
		struct content_owner to = shown(c, o);

		if (is_named(&f, o) &&
		    filters_match_labels(&f, "label", &o->spec.labels))
			control_list_put(&l, object_table(type), &to);
	}
	control_list_end(&l);
}

void
control_secret_inspect(struct control *c)
{
	const struct content_owner *o =
		control_find(c, type_of(c), c->r->target);
	struct content_owner to;

	if (o == NULL)
		return;
	to = shown(c, o);
	control_reply_object(c, object_table(o->head.type), &to);
}

/* ---- writing ------------------------------------------------------------- */

static bool
read_spec(struct control *c, struct content_spec *ret)
{
	return control_body(c,
			    type_of(c) == OBJECT_SECRET ? &secret_spec_type
							: &config_spec_type,
			    ret);
}

static bool
is_fine(struct control *c, const struct content_spec *spec)
{
	struct err e;
	int r = control_secret_check(type_of(c), spec, &e);

	if (r == 0)
		r = control_secret_suits(c->env->state, type_of(c), spec, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	return r == 0;
}

void
control_secret_new(struct control *c)
{
	enum object_type type = type_of(c);
	const struct content_owner *o;
	struct content_spec spec;

	if (!read_spec(c, &spec) || !is_fine(c, &spec))
		return;
	if (state_named(c->env->state, type, spec.name) != NULL) {
		control_rpc_error(c->ret, RPC_ALREADY_EXISTS,
				  "%s %s already exists",
				  object_type_name(type), spec.name);
		return;
	}
	o = control_secret_create(type, &spec, c->env->rand_state, &c->ret->tx);
	control_propose(c, 201,
			arena_printf(c->a, "{\"ID\":\"%s\"}\n", o->head.id));
}

/* Returns the names of the services that the transaction changes. Docker's
 * clients ignore the body. */
static const char *
followers(struct control *c)
{
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };

	json_open(&w, '{');
	json_put_open(&w, "Services", '[');
	for (size_t i = 0; i < c->ret->tx.count; i++) {
		const struct tx_op *op = &c->ret->tx.ops[i];

		if (op->type == OBJECT_SERVICE)
			json_str(&w, object_name(op->object, c->a));
	}
	json_close(&w, ']');
	json_close(&w, '}');
	buf_putc(&body, '\n');
	return arena_strdup(c->a, buf_cstr(&body));
}

/* The features find o in the transaction, also if its data stays. */
static void
forget(struct control *c, const struct content_owner *o)
{
	struct tx *tx = &c->ret->tx;

	if (tx->count == 0)
		tx_put(tx, object_clone(o), o->head.version.index);
	for (size_t i = 0; i < tx->count; i++)
		if (tx->ops[i].type == o->head.type)
			o = tx->ops[i].object;
	control_secret_forget(c->env->state, o, tx);
}

static void
note_rotation(const struct content_owner *from, struct tx *tx)
{
	for (size_t i = 0; i < tx->count; i++) {
		struct content_owner *to = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_SECRET &&
		    !str_eq(to->content, from->content))
			to->rotated_after = from->head.version.index;
	}
}

/* In contrast to Docker, the data may change, too. */
void
control_secret_update(struct control *c)
{
	const struct content_owner *o =
		control_find(c, type_of(c), c->r->target);
	const char *answer;
	struct content_spec spec;

	if (o == NULL || !control_version(c, &o->head) || !read_spec(c, &spec))
		return;
	if (!str_eq(spec.name, o->spec.name)) {
		control_rpc_error(
			c->ret, RPC_INVALID_ARGUMENT,
			"only updates to Labels and Data are allowed");
		return;
	}
	if (spec.data.len > 0 && !is_fine(c, &spec))
		return;
	(void)control_secret_change(c->env->state, o, &spec, c->env->rand_state,
				    &c->ret->tx);
	note_rotation(o, &c->ret->tx);
	answer = followers(c);
	if (c->r->params.forget)
		forget(c, o);
	if (c->ret->tx.count > 0)
		control_propose(c, 200, answer);
	else
		control_reply_text(c, answer);
}

void
control_secret_remove(struct control *c)
{
	const struct content_owner *o =
		control_find(c, type_of(c), c->r->target);
	struct keepers k;

	if (o == NULL)
		return;
	k = references_keepers(c->env->state, o, c->a);
	if (k.feature != NULL) {
		control_rpc_error(c->ret, RPC_INVALID_ARGUMENT,
				  "%s '%s' is in use by %s",
				  object_type_name(o->head.type), o->spec.name,
				  k.feature);
		return;
	}
	if (k.service_count > 0) {
		control_rpc_error(c->ret, RPC_INVALID_ARGUMENT,
				  "%s '%s' is in use by the following "
				  "service%s: %s",
				  object_type_name(o->head.type), o->spec.name,
				  k.service_count == 1 ? "" : "s", k.services);
		return;
	}
	tx_delete(&c->ret->tx, o->head.type, o->head.id, o->head.version.index);
	control_propose(c, 204, "");
}
