/* requests.c - lists, adds, changes and removes users. */
#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers.h"
#include "core/manager/validate/validate.h"
#include "core/model/team/ssh_key.h"
#include "core/user/users.h"

#define USER_NAME_MAX 32

/* ---- lists --------------------------------------------------------------- */

static bool
has_stack(const struct filters *f, const struct user_spec *spec)
{
	bool has = filters_get(f, "stack") == NULL;

	for (uint32_t i = 0; i < spec->stacks.count; i++)
		has |= filters_match(f, "stack", spec->stacks.v[i]);
	return has;
}

static void
list_users(struct control *c)
{
	static const char *const allowed[] = { "name", "role", "stack", NULL };
	static const char *const roles[] = { "viewer", "deployer", "admin",
					     NULL };
	const struct team_user *u;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f) ||
	    !control_filter_words(c, &f, "role", roles))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_USER), &l);
	while ((u = control_list_each(&l)) != NULL)
		if (control_filter_prefix(&f, "name", u->spec.name) &&
		    filters_match(&f, "role",
				  enum_name(&user_role_names, u->spec.role)) &&
		    has_stack(&f, &u->spec))
			control_list_put(&l, &team_user_type, u);
	control_list_end(&l);
}

static void
list_logins(struct control *c)
{
	struct control_list l;

	control_list_begin(c, (struct object_span){ 0 }, &l);
	state_each (struct node_object, n, c->env->state, OBJECT_NODE) {
		const struct manager_login login =
			users_login_on(c->env->state, c->env->controllers, n);

		if (n->raft_id != 0)
			control_list_put(&l, &manager_login_type, &login);
	}
	control_list_end(&l);
}

static void
show_self(struct control *c)
{
	const struct team_user *u =
		c->r->user_id != NULL && c->env->state != NULL
			? state_get(c->env->state, OBJECT_USER, c->r->user_id)
			: NULL;
	const struct user_spec nameless = { .role = c->r->role ?: USER_ADMIN };

	control_reply_object(c, &user_spec_type,
			     u != NULL ? &u->spec : &nameless);
}

/* ---- a new user ---------------------------------------------------------- */

/* The name is a part of the names of its images. */
static int
check_name(const char *name, struct arena *a, struct err *e)
{
	static const char *const reserved[] = { "root", "container", "remote",
						"unknown" };

	if (str_empty(name) || strlen(name) > USER_NAME_MAX ||
	    strchr(name, '/') != NULL || user_image_name(name, "a", a) == NULL)
		return err_set(e, -EINVAL,
			       "a user name can have up to %d lowercase "
			       "letters and digits, separated by . _ or -",
			       USER_NAME_MAX);
	for (size_t i = 0; i < ARRAY_LEN(reserved); i++)
		if (str_eq(name, reserved[i]))
			return err_set(e, -EINVAL,
				       "the name %s is reserved for the audit "
				       "log: choose another one",
				       name);
	return 0;
}

static int
check_role(const struct user_spec *s, struct err *e)
{
	if (s->role < USER_VIEWER)
		return err_set(e, -EINVAL,
			       "--role must be viewer, deployer or admin");
	if (s->role == USER_ADMIN && s->stacks.count > 0)
		return err_set(e, -EINVAL,
			       "an admin is root on all hosts, and cannot be "
			       "limited by --stack: choose --role deployer");
	if (s->role != USER_DEPLOYER &&
	    s->trusted.count + s->previews.count > 0)
		return err_set(e, -EINVAL,
			       "--trust and --preview only apply to deployers");
	if (s->role == USER_DEPLOYER &&
	    s->stacks.count + s->previews.count == 0)
		return err_set(e, -EINVAL,
			       "a deployer needs --stack or --preview");
	if (s->stacks.count > USER_LIST_MAX ||
	    s->trusted.count > USER_LIST_MAX ||
	    s->previews.count > USER_LIST_MAX)
		return err_set(e, -EINVAL,
			       "a user can have at most %d each of --stack, "
			       "--trust and --preview",
			       USER_LIST_MAX);
	return 0;
}

static int
check_domain(struct user_preview *p, struct arena *a, struct err *e)
{
	struct route_spec r = { arena_printf(a, "a.%s", p->domain), .port = 1 };

	if (str_empty(p->domain))
		return 0;
	route_normalize(&r, a);
	p->domain = r.host + strlen("a.");
	if (route_check(&r, e) == 0 && strchr(p->domain, '.') != NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "--preview wants STACK or STACK=DOMAIN, such as "
		       "shop=preview.example.com");
}

/* Returns all stacks that the spec names, in *ret. */
static int
check_stacks(struct user_spec *s, struct arena *a, struct strings *ret,
	     struct err *e)
{
	*ret = strings_copy(&s->stacks, a);
	for (uint32_t i = 0; i < s->previews.count; i++) {
		strings_add(ret, a, str_or(s->previews.v[i].stack, ""));
		if (check_domain(&s->previews.v[i], a, e) < 0)
			return -EINVAL;
	}
	for (uint32_t i = 0; i < ret->count; i++)
		if (validate_stack_name(ret->v[i], e) < 0)
			return err_wrap(e, -EINVAL, "stack \"%.80s\"",
					ret->v[i]);
	return 0;
}

/* "db" becomes "shop_db" if the user has only that stack. */
static int
complete_trust(const char **name, const struct strings *stacks, struct arena *a,
	       struct err *e)
{
	if (validate_name_in_stack(*name, e) < 0)
		return err_wrap(e, -EINVAL, "--trust \"%.80s\"", *name);
	for (uint32_t i = 0; i < stacks->count; i++)
		if (str_starts(*name, arena_printf(a, "%s_", stacks->v[i])))
			return 0;
	if (stacks->count > 1)
		return err_set(
			e, -EINVAL,
			"--trust %s must include the stack: write STACK_%s",
			*name, *name);
	*name = arena_printf(a, "%s_%s", stacks->v[0], *name);
	return 0;
}

static int
check_user(struct control *c, struct user_spec *s, struct strings *ret_stacks,
	   struct err *e)
{
	int r = check_name(s->name, c->a, e)
			?: check_role(s, e)
			   ?: check_stacks(s, c->a, ret_stacks, e);

	for (uint32_t i = 0; r == 0 && i < s->trusted.count; i++)
		r = complete_trust(&s->trusted.v[i], ret_stacks, c->a, e);
	if (r == 0 && s->expires_at != 0 &&
	    s->expires_at <= c->env->now.wall_ns)
		return err_set(e, -EINVAL,
			       "--expires is in the past, according to the "
			       "leader's clock");
	return r;
}

/* sshd would take the first line that has the key. */
static int
check_place(const struct state *s, const struct team_user *next, struct err *e)
{
	if (state_named(s, OBJECT_USER, next->spec.name) != NULL)
		return err_set(e, -EEXIST,
			       "user %s already exists: to replace it, first "
			       "run \"swarm user rm %s\"",
			       next->spec.name, next->spec.name);
	state_each (struct team_user, u, s, OBJECT_USER)
		for (uint32_t i = 0; i < u->keys.count * next->keys.count; i++)
			if (str_eq(u->keys.v[i / next->keys.count].text,
				   next->keys.v[i % next->keys.count].text))
				return err_set(e, -EEXIST,
					       "user %s already has that key: "
					       "each user needs their own",
					       u->spec.name);
	if (state_count(s, OBJECT_USER) >= USERS_MAX)
		return err_set(
			e, -ENOSPC,
			"a cluster can have at most %d users: remove one first",
			USERS_MAX);
	return 0;
}

/* A misspelt name would go unnoticed until the user is refused. */
static const char *
answer_for(struct control *c, const struct team_user *u,
	   const struct strings *stacks)
{
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };

	json_open(&w, '{');
	json_put_str(&w, "ID", u->head.id);
	json_put_open(&w, "Warnings", '[');
	for (uint32_t i = 0; i < stacks->count; i++)
		if (!controllers_has_stack(c->env->state, stacks->v[i]))
			json_str(&w,
				 arena_printf(c->a,
					      "There is no stack %s yet: an "
					      "admin must deploy it first.",
					      stacks->v[i]));
	for (uint32_t i = 0; i < u->spec.trusted.count; i++)
		if (state_named(c->env->state, OBJECT_SERVICE,
				u->spec.trusted.v[i]) == NULL)
			json_str(&w, arena_printf(c->a,
						  "There is no service %s yet.",
						  u->spec.trusted.v[i]));
	json_close(&w, ']');
	json_close(&w, '}');
	return arena_printf(c->a, "%s\n", buf_cstr(&body));
}

static void
add_user(struct control *c)
{
	struct strings stacks = { 0 };
	struct team_user next = { 0 }, *u;
	struct user_create want;
	char id[ID_LEN + 1];
	struct err e;

	if (!control_body(c, &user_create_type, &want))
		return;
	next.spec = want.spec;
	if (check_user(c, &next.spec, &stacks, &e) < 0) {
		control_error(c->ret, 400, "%s", e.msg);
	} else if (ssh_keys_read(str_or(want.keys, ""), c->a, &next.keys, &e) <
		   0) {
		control_error(c->ret, 400, "the key is invalid: %s", e.msg);
	} else if (check_place(c->env->state, &next, &e) < 0) {
		control_error(c->ret, 409, "%s", e.msg);
	} else {
		id_make(c->env->rand_state, id);
		next.head.id = id;
		u = object_new(OBJECT_USER);
		model_copy(&team_user_type, &next, object_arena(u), u);
		tx_put(&c->ret->tx, u, TX_ABSENT);
		control_propose(c, 201, answer_for(c, u, &stacks));
	}
}

/* A prefix of an ID does not count: "a" may be a misspelt name. */
static const struct team_user *
find_user(struct control *c)
{
	const struct team_user *u =
		state_named(c->env->state, OBJECT_USER, c->r->target)
			?: state_get(c->env->state, OBJECT_USER, c->r->target);

	if (u == NULL)
		control_error(c->ret, 404,
			      "there is no user %.100s: see \"swarm user ls\"",
			      c->r->target);
	return u;
}

static bool
remove_preview(struct user_spec *s, const char *stack)
{
	const uint32_t count = s->previews.count;

	s->previews.count = 0;
	for (uint32_t i = 0; i < count; i++)
		if (!str_eq(s->previews.v[i].stack, stack))
			s->previews.v[s->previews.count++] = s->previews.v[i];
	return s->previews.count < count;
}

/* Returns a name that the user does not have, or NULL. */
static const char *
remove_rights(struct user_spec *s, const struct user_spec *gone,
	      struct arena *a)
{
	for (uint32_t i = 0; i < gone->trusted.count; i++)
		if (!strings_remove(&s->trusted, gone->trusted.v[i]) &&
		    (s->stacks.count != 1 ||
		     !strings_remove(&s->trusted,
				     arena_printf(a, "%s_%s", s->stacks.v[0],
						  gone->trusted.v[i]))))
			return gone->trusted.v[i];
	for (uint32_t i = 0; i < gone->previews.count; i++)
		if (!remove_preview(s, gone->previews.v[i].stack))
			return str_or(gone->previews.v[i].stack, "");
	for (uint32_t i = 0; i < gone->stacks.count; i++)
		if (!strings_remove(&s->stacks, gone->stacks.v[i]))
			return gone->stacks.v[i];
	return NULL;
}

static void
keep_trust_within_stacks(struct user_spec *s, struct arena *a)
{
	struct strings stacks, kept = { 0 };
	struct err ignored;

	(void)check_stacks(s, a, &stacks, &ignored); /* they were valid */
	for (uint32_t i = 0; i < s->trusted.count; i++)
		for (uint32_t k = 0; k < stacks.count; k++)
			if (str_starts(s->trusted.v[i],
				       arena_printf(a, "%s_", stacks.v[k])))
				strings_add(&kept, a, s->trusted.v[i]);
	s->trusted = kept;
}

/* Another role drops the rights that it cannot have. */
static void
add_rights(struct user_spec *s, const struct user_spec *more, struct arena *a)
{
	s->role = more->role ?: s->role;
	s->expires_at = more->expires_at ?: s->expires_at;
	if (s->role != USER_DEPLOYER)
		s->trusted.count = s->previews.count = 0;
	if (s->role == USER_ADMIN)
		s->stacks.count = 0;
	for (uint32_t i = 0; i < more->stacks.count; i++)
		strings_add(&s->stacks, a, more->stacks.v[i]);
	for (uint32_t i = 0; i < more->trusted.count; i++)
		strings_add(&s->trusted, a, more->trusted.v[i]);
	for (uint32_t i = 0; i < more->previews.count; i++) {
		(void)remove_preview(s, more->previews.v[i].stack);
		*array_add(&s->previews, a) = more->previews.v[i];
	}
}

static int
apply_update(struct user_spec *s, const struct user_update *x, struct arena *a,
	     struct err *e)
{
	const bool was_limited = s->stacks.count + s->previews.count > 0;
	const char *unknown = remove_rights(s, &x->removed, a);

	if (unknown != NULL)
		return err_set(
			e, -ENOENT,
			"%s has no access to %.100s: see \"swarm user ls\"",
			s->name, unknown);
	keep_trust_within_stacks(s, a);
	add_rights(s, &x->added, a);
	if (x->never_expires)
		s->expires_at = 0;
	if (was_limited && s->role == USER_VIEWER && s->stacks.count == 0)
		return err_set(e, -EINVAL,
			       "a viewer without a stack would see all stacks: "
			       "add one with --stack-add, or remove the user");
	return 0;
}

static void
update_user(struct control *c)
{
	const struct team_user *u = find_user(c);
	struct strings stacks = { 0 };
	struct user_update x;
	struct user_spec next;
	struct team_user *to;
	struct err e;

	if (u == NULL || !control_body(c, &user_update_type, &x))
		return;
	model_copy(&user_spec_type, &u->spec, c->a, &next);
	if (apply_update(&next, &x, c->a, &e) < 0 ||
	    check_user(c, &next, &stacks, &e) < 0) {
		control_error(c->ret, 400, "%s", e.msg);
		return;
	}
	keep_trust_within_stacks(&next, c->a); /* each name once */
	to = object_clone(u);
	model_copy(&user_spec_type, &next, object_arena(to), &to->spec);
	tx_put(&c->ret->tx, to, u->head.version.index);
	control_propose(c, 200, answer_for(c, to, &stacks));
}

static void
remove_user(struct control *c)
{
	const struct team_user *u = find_user(c);

	if (u == NULL)
		return;
	tx_delete(&c->ret->tx, OBJECT_USER, u->head.id, TX_PRESENT);
	control_propose(c, 200, "");
}

const struct control_handler user_handlers[] = {
	{ OP_USER_LIST, list_users },
	{ OP_USER_ADD, add_user },
	{ OP_USER_REMOVE, remove_user },
	{ OP_USER_LOGINS, list_logins },
	{ OP_USER_SELF, show_self },
	{ OP_USER_UPDATE, update_user },
	{ 0 },
};
