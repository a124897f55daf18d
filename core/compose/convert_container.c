/* convert_container.c - what is inside the containers of a service, as far as
 * the table of keys does not set it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/model/host/security.h"
#include "core/model/naming.h"
#include "core/model/text.h"

static bool
names_task(const char *s)
{
	while ((s = strstr(s, "{{")) != NULL) {
		const char *end = strstr(s, "}}");
		size_t len = end != NULL ? (size_t)(end - s) : 0;

		if (memmem(s, len, ".Service.", 9) != NULL ||
		    memmem(s, len, ".Node.", 6) != NULL ||
		    memmem(s, len, ".Task.", 6) != NULL)
			return true;
		if (end == NULL)
			break;
		s = end;
	}
	return false;
}

/* The nodes expand a variable's value as a template. Returns a template that
 * gives the value itself, if its braces are the program's own. */
static const char *
quote_braces(const struct convert *c, const struct cursor *p, const char *s)
{
	owned(buf_fini) struct buf b = { 0 };
	const char *at;

	if (strstr(s, "{{") == NULL || names_task(s) ||
	    !convert_has_at(c, p, BEHAVIOR_KEEPS_DOUBLE_BRACES))
		return s;
	for (; (at = strstr(s, "{{")) != NULL; s = at + 2) {
		buf_put(&b, s, (size_t)(at - s));
		buf_puts(&b, "{{\"{{\"}}");
	}
	buf_puts(&b, s);
	return arena_strdup(c->a, buf_cstr(&b));
}

/* compose_load() has read the env files and the client's variables. One that
 * is still without a value is sent as a name. */
static int
set_environment(const struct convert *c, const struct cursor *p,
		struct strings *ret)
{
	struct value v = { 0 };
	struct cursor at;

	if (fill_value(p, "environment", c->a, &at, &v, c->e) < 0)
		return -EINVAL;
	ret->v = arena_array(c->a, v.pairs.count, sizeof(*ret->v));
	for (uint32_t i = 0; i < v.pairs.count; i++) {
		const struct kv *pair = &v.pairs.v[i];

		ret->v[ret->count++] =
			pair->value == NULL
				? pair->key
				: arena_printf(
					  c->a, "%s=%s", pair->key,
					  quote_braces(c, &at, pair->value));
	}
	if (ret->count > 1)
		qsort(ret->v, ret->count, sizeof(*ret->v), str_cmp_at);
	return 0;
}

/* A capability that is both added and dropped is added. ALL includes the
 * others. */
static int
set_capabilities(const struct convert *c, const struct cursor *p,
		 struct container_spec *s)
{
	struct strings *lists[] = { &s->capability_add, &s->capability_drop };
	static const char *const keys[] = { "cap_add", "cap_drop" };

	for (int i = 0; i < 2; i++) {
		struct strings all = { 0 };
		struct value v = { 0 };
		struct cursor at;

		if (fill_value(p, keys[i], c->a, &at, &v, c->e) < 0)
			return -EINVAL;
		for (uint32_t k = 0; k < v.texts.count; k++) {
			const char *name = capability_name(v.texts.v[k], c->a);

			if (i == 0 || !strings_has(lists[0], name))
				strings_add(&all, c->a, name);
		}
		if (strings_has(&all, "ALL")) {
			all = (struct strings){ 0 };
			strings_add(&all, c->a, "ALL");
		}
		if (all.count > 1)
			qsort(all.v, all.count, sizeof(*all.v), str_cmp_at);
		*lists[i] = all;
	}
	return 0;
}

/* The client reads a seccomp profile, as Docker's does. */
static int
set_security_option(const struct convert *c, const struct cursor *p,
		    const char *text, struct privileges *ret)
{
	const char *file;

	if (!security_option_apply(text, c->a, ret, &file))
		return cursor_fail(p, c->e,
				   "\"%.80s\" is not supported: remove it, or "
				   "write no-new-privileges, seccomp=FILE, "
				   "seccomp=unconfined, apparmor=unconfined or "
				   "label=disable",
				   text);
	return file == NULL
		       ? 0
		       : convert_read_file(c, p, file, &ret->seccomp->profile);
}

static int
set_security(const struct convert *c, const struct cursor *p,
	     struct privileges *ret)
{
	struct value v = { 0 };
	struct cursor at;
	int r = fill_value(p, "security_opt", c->a, &at, &v, c->e);

	for (uint32_t i = 0; r >= 0 && i < v.texts.count; i++)
		r = set_security_option(c, &at, v.texts.v[i], ret);
	return r < 0 ? r : 0;
}

/* Containers have the users of their host. */
static int
check_user_namespace(const struct convert *c, const struct cursor *p)
{
	const char *mode = scalar_text(doc_get(p->d, "userns_mode"));
	struct cursor at;

	if (!fill_get(p, "userns_mode", &at) || str_empty(mode) ||
	    str_eq(mode, "host"))
		return 0;
	return cursor_fail(&at, c->e,
			   "swarm does not support user namespaces: remove the "
			   "key, and set \"user\"");
}

static int
set_hosts(const struct convert *c, const struct cursor *p, struct strings *ret)
{
	struct value v = { 0 };
	struct cursor at;

	if (fill_value(p, "extra_hosts", c->a, &at, &v, c->e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < v.texts.count; i++) {
		const char *s = v.texts.v[i], *row;
		struct err why;

		if (text_to_host(s, c->a, &row, &why) < 0)
			return cursor_fail(&at, c->e,
					   "\"%.80s\" is not HOST:ADDRESS", s);
		strings_add(ret, c->a, row);
	}
	return 0;
}

static int
by_name(const void *x, const void *y)
{
	const struct ulimit *a = x, *b = y;

	return strcmp(a->name, b->name);
}

static int
set_ulimits(const struct convert *c, const struct cursor *p,
	    struct container_spec *s)
{
	struct cursor all;

	if (!fill_get(p, "ulimits", &all))
		return 0;
	s->ulimits.v = arena_array(c->a, all.d->count, sizeof(*s->ulimits.v));
	for (uint32_t i = 0; i < all.d->count; i++) {
		struct cursor one = cursor_at(&all, i);
		struct ulimit *u = &s->ulimits.v[i];
		struct value v;
		struct err why;

		u->name = one.d->key;
		if (one.d->kind == DOC_MAP) {
			if (fill_part(&one, c->a, u, &container_spec_type,
				      "Ulimits", c->e) < 0)
				return -EINVAL;
		} else if (value_read(KEY_INTEGER, one.d, c->a, &v, &why) < 0) {
			return cursor_fail(&one, c->e, "%s", why.msg);
		} else {
			u->soft = u->hard = v.number;
		}
		s->ulimits.count++;
	}
	if (s->ulimits.count > 1)
		qsort(s->ulimits.v, s->ulimits.count, sizeof(*s->ulimits.v),
		      by_name);
	return 0;
}

/* A test that is a single string is run by a shell. */
static int
set_test(const struct convert *c, const struct cursor *health,
	 struct strings *ret)
{
	struct value v = { 0 };
	struct cursor at;

	if (!fill_get(health, "test", &at))
		return 0;
	if (scalar_text(at.d) == NULL) {
		if (fill_value(health, "test", c->a, &at, &v, c->e) < 0)
			return -EINVAL;
		*ret = v.texts;
		if (ret->count == 0 || str_starts(ret->v[0], "CMD") ||
		    str_eq(ret->v[0], "NONE"))
			return 0;
		return cursor_fail(&at, c->e,
				   "the list begins with \"%.80s\": put CMD "
				   "before it",
				   ret->v[0]);
	}
	ret->v = arena_array(c->a, 2, sizeof(*ret->v));
	ret->v[0] = "CMD-SHELL";
	ret->v[1] = scalar_text(at.d);
	ret->count = 2;
	return 0;
}

static int
set_health(const struct convert *c, const struct cursor *p,
	   struct container_spec *s)
{
	struct value off = { 0 };
	struct cursor health, at;

	if (!fill_get(p, "healthcheck", &health))
		return 0;
	if (set_test(c, &health, &s->healthcheck->test) < 0 ||
	    fill_value(&health, "disable", c->a, &at, &off, c->e) < 0)
		return -EINVAL;
	/* The label of the meaning tells the node. */
	if (doc_get(health.d, "start_period") == NULL &&
	    fill_get(&health, "start_interval", &at))
		convert_notice(c, &at,
			       "it only applies during the start period: also "
			       "set start_period, unless the image has one");
	if (off.number == 0 && doc_get(health.d, "start_period") == NULL)
		(void)convert_has_at(c, &health, BEHAVIOR_AWAITS_FIRST_HEALTH);
	if (off.number == 0)
		return 0;
	if (s->healthcheck->test.count > 0)
		return cursor_fail(
			&at, c->e,
			"it conflicts with \"test\": remove one of them");
	*s->healthcheck = (struct healthcheck){ 0 };
	strings_add(&s->healthcheck->test, c->a, "NONE");
	return 0;
}

static int
set_hook(const struct convert *c, const struct cursor *p,
	 struct container_hook *ret)
{
	struct value command = { 0 }, env = { 0 };
	struct cursor at;

	if (p->d->kind == DOC_MAP &&
	    (fill_value(p, "command", c->a, &at, &command, c->e) < 0 ||
	     fill_value(p, "environment", c->a, &at, &env, c->e) < 0))
		return -EINVAL;
	if (command.texts.count == 0)
		return cursor_fail(p, c->e, "write \"command: ...\"");
	*ret = (struct container_hook){
		command.texts, scalar_text(doc_get(p->d, "user")),
		.dir = scalar_text(doc_get(p->d, "working_dir"))
	};
	for (uint32_t i = 0; i < env.pairs.count; i++) {
		const struct kv *pair = &env.pairs.v[i];
		const char *value =
			pair->value ?: kvs_get(&c->in->env, pair->key);

		if (value != NULL)
			*array_push(&ret->env, c->a) =
				arena_printf(c->a, "%s=%s", pair->key, value);
	}
	return 0;
}

static int
set_hooks(const struct convert *c, const struct cursor *p, const char *key,
	  struct container_hooks *ret)
{
	struct cursor all;

	if (!fill_get(p, key, &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		const struct cursor one = cursor_at(&all, i);

		if (set_hook(c, &one, array_push(ret, c->a)) < 0)
			return -EINVAL;
	}
	return 0;
}

/* As in Docker's API, one empty word removes the entrypoint of the image. */
static void
set_entrypoint(const struct convert *c, const struct cursor *p,
	       struct container_spec *s)
{
	struct cursor at;

	if (fill_get(p, "entrypoint", &at) && s->command.count == 0)
		strings_add(&s->command, c->a, "");
}

static void
set_domain(const struct convert *c, const struct cursor *p,
	   struct container_spec *s)
{
	const char *name = scalar_text(doc_get(p->d, "domainname"));

	if (!str_empty(name))
		s->sysctls = kvs_with(&s->sysctls, c->a, SYSCTL_DOMAIN, name);
}

int
convert_container(const struct convert *c, const struct cursor *p,
		  struct container_spec *ret)
{
	convert_label(c, &ret->labels);
	set_entrypoint(c, p, ret);
	set_domain(c, p, ret);
	if (check_user_namespace(c, p) < 0 || set_capabilities(c, p, ret) < 0 ||
	    set_security(c, p, ret->privileges) < 0 ||
	    set_hosts(c, p, &ret->hosts) < 0 || set_ulimits(c, p, ret) < 0 ||
	    set_health(c, p, ret) < 0 ||
	    set_hooks(c, p, "post_start", &ret->post_start) < 0 ||
	    set_hooks(c, p, "pre_stop", &ret->pre_stop) < 0)
		return -EINVAL;
	if (set_environment(c, p, &ret->env) < 0 ||
	    convert_mounts(c, p, ret) < 0 || convert_files(c, p, ret) < 0)
		return -EINVAL;
	return convert_check_targets(c, p, ret);
}
