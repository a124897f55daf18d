/* update.c - "service update": changes the spec of a service. */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/port.h"
#include "core/model/reason/old.h"
#include "core/model/settings_table.h"
#include "net/cli/rows.h"
#include "net/cli/service/flags.h"
#include "net/cli/service/host_flags.h"
#include "net/cli/service/routes.h"
#include "net/cli/service/secrets.h"
#include "net/cli/service/progress.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/image.h"
#include "net/cli/service/network.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"
#include "core/model/image/pin.h"

/* ---- lists of strings ------------------------------------------------ */

static bool
is_same_but_for_spaces(const char *x, const char *y)
{
	for (;; x++, y++) {
		x += strspn(x, " ");
		y += strspn(y, " ");
		if (*x != *y || *x == '\0')
			return *x == *y;
	}
}

/* Applies --NAME-rm, then --NAME-add. */
static void
update_list(const struct parsed *p, const char *name, struct strings *list,
	    struct arena *a)
{
	const struct strings *rm = flag_list(p, arena_printf(a, "%s-rm", name));
	const struct strings *add =
		flag_list(p, arena_printf(a, "%s-add", name));

	for (uint32_t i = 0; i < rm->count; i++)
		for (uint32_t k = list->count; k-- > 0;)
			if (k < list->count &&
			    is_same_but_for_spaces(str_or(list->v[k], ""),
						   rm->v[i]))
				strings_remove(list, list->v[k]);
	for (uint32_t i = 0; i < add->count; i++)
		strings_add(list, a, add->v[i]);
}

void
edit_pairs_of(const struct parsed *p, const char *name, struct kvs *m,
	      struct arena *a)
{
	const struct strings *rm = flag_list(p, arena_printf(a, "%s-rm", name));
	const struct strings *add =
		flag_list(p, arena_printf(a, "%s-add", name));

	for (uint32_t i = 0; i < rm->count; i++)
		*m = kvs_with(m, a, rm->v[i], NULL);
	for (uint32_t i = 0; i < add->count; i++) {
		size_t len = strcspn(add->v[i], "=");

		*m = kvs_with(m, a, arena_strndup(a, add->v[i], len),
			      add->v[i][len] == '=' ? add->v[i] + len + 1 : "");
	}
}

static int
update_env(const struct parsed *p, struct strings *env, struct arena *a,
	   struct err *e)
{
	const struct strings *rm = flag_list(p, "env-rm");
	struct strings kept = { arena_array(a, env->count, sizeof(char *)), 0 };
	static const struct strings none;

	for (uint32_t i = 0; i < env->count; i++) {
		size_t len = strcspn(env->v[i], "=");
		char *key = arena_strndup(a, env->v[i], len);

		if (!strings_has(rm, key))
			kept.v[kept.count++] = env->v[i];
	}
	*env = kept;
	return env_read(&none, flag_list(p, "env-add"), a, env, e);
}

/* ---- lists of records ------------------------------------------------ */

/* Appends an item to a LIST_OF, which is copied to the arena. */
#define LIST_ADD(list, a, item)                                                \
	do {                                                                   \
		void *grown_ =                                                 \
			arena_array(a, (list)->count + 1, sizeof(*(list)->v)); \
		if ((list)->count > 0)                                         \
			memcpy(grown_, (list)->v,                              \
			       (list)->count * sizeof(*(list)->v));            \
		(list)->v = grown_;                                            \
		(list)->v[(list)->count++] = (item);                           \
	} while (0)
#define LIST_REMOVE(list, i)                                                   \
	do {                                                                   \
		memmove(&(list)->v[i], &(list)->v[(i) + 1],                    \
			((list)->count - (i)-1) * sizeof(*(list)->v));         \
		(list)->count--;                                               \
	} while (0)

static void
mount_remove(struct container_spec *c, const char *target)
{
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].target, target)) {
			LIST_REMOVE(&c->mounts, i);
			return;
		}
}

static int
update_mounts(const struct parsed *p, struct container_spec *c, struct arena *a,
	      struct err *e)
{
	const struct strings *rm = flag_list(p, "mount-rm");
	const struct strings *add = flag_list(p, "mount-add");
	struct mount m;

	for (uint32_t i = 0; i < rm->count; i++)
		mount_remove(c, rm->v[i]);
	for (uint32_t i = 0; i < add->count; i++) {
		if (text_to_mount(add->v[i], a, &m, e) < 0)
			return -EINVAL;
		mount_remove(c, m.target);
		LIST_ADD(&c->mounts, a, m);
	}
	return 0;
}

static void
ulimit_remove(struct container_spec *c, const char *name)
{
	for (uint32_t i = 0; i < c->ulimits.count; i++)
		if (str_eq(c->ulimits.v[i].name, name)) {
			LIST_REMOVE(&c->ulimits, i);
			return;
		}
}

int
edit_ulimit(struct container_spec *c, const char *text, struct arena *a,
	    struct err *e)
{
	struct ulimit u;

	if (text_to_ulimit(text, a, &u, e) < 0)
		return -EINVAL;
	ulimit_remove(c, u.name);
	LIST_ADD(&c->ulimits, a, u);
	return 0;
}

static int
update_ulimits(const struct parsed *p, struct container_spec *c,
	       struct arena *a, struct err *e)
{
	const struct strings *rm = flag_list(p, "ulimit-rm");
	const struct strings *add = flag_list(p, "ulimit-add");

	for (uint32_t i = 0; i < rm->count; i++)
		ulimit_remove(c, rm->v[i]);
	for (uint32_t i = 0; i < add->count; i++)
		if (edit_ulimit(c, add->v[i], a, e) < 0)
			return -EINVAL;
	return 0;
}

static int
publish_mode_of(const struct port_config *p)
{
	return p->publish_mode ? p->publish_mode : PUBLISH_INGRESS;
}

static bool
same_target(const struct port_config *a, const struct port_config *b)
{
	return a->target_port == b->target_port &&
	       port_protocol(a) == port_protocol(b);
}

/* Removes ports from ep. "80" means every published port with target 80;
 * "8402:80" means only that one. */
static bool
port_remove(struct endpoint_spec *ep, const struct port_config *gone, int mode)
{
	uint64_t published = gone->published_port;
	bool found = false;

	for (uint32_t i = 0; i < ep->ports.count;) {
		if (same_target(&ep->ports.v[i], gone) &&
		    (published == 0 ||
		     published == ep->ports.v[i].published_port) &&
		    (gone->host_ip == NULL ||
		     str_eq(gone->host_ip, ep->ports.v[i].host_ip)) &&
		    publish_mode_of(&ep->ports.v[i]) == mode) {
			LIST_REMOVE(&ep->ports, i);
			found = true;
		} else {
			i++;
		}
	}
	return found;
}

/* Refuses a published port in place of its target: it would stay open. */
static int
check_is_target(const struct endpoint_spec *ep, const struct port_config *p,
		struct err *e)
{
	for (uint32_t i = 0; p->published_port == 0 && i < ep->ports.count;
	     i++) {
		const struct port_config *o = &ep->ports.v[i];

		if (o->published_port == p->target_port &&
		    o->target_port != p->target_port &&
		    port_protocol(o) == port_protocol(p))
			return err_set(
				e, -EINVAL,
				"--publish-rm takes the container's port: to "
				"close port %llu, give %llu:%llu",
				(unsigned long long)o->published_port,
				(unsigned long long)o->published_port,
				(unsigned long long)o->target_port);
	}
	return 0;
}

/* The short form cannot specify the mode, so it also removes ports published on
 * the hosts. */
static int
remove_ports(struct endpoint_spec *ep, const char *text, struct arena *a,
	     struct err *e)
{
	bool is_long = strchr(text, '=') != NULL;
	struct ports ports;

	if (text_to_ports(text, a, &ports, e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < ports.count; i++)
		if (!port_remove(ep, &ports.v[i],
				 publish_mode_of(&ports.v[i])) &&
		    !is_long && !port_remove(ep, &ports.v[i], PUBLISH_HOST) &&
		    check_is_target(ep, &ports.v[i], e) < 0)
			return -EINVAL;
	return 0;
}

/* A port that is there already only gets the new limits. */
static void
add_port(struct endpoint_spec *ep, const struct port_config *p, struct arena *a)
{
	bool found = false;

	for (uint32_t i = 0; i < ep->ports.count;) {
		struct port_config *o = &ep->ports.v[i];

		if (!same_target(o, p) ||
		    publish_mode_of(o) != publish_mode_of(p) ||
		    o->published_port != p->published_port ||
		    !port_addresses_overlap(o->host_ip, p->host_ip)) {
			i++;
		} else if (found) {
			LIST_REMOVE(&ep->ports, i);
		} else {
			o->host_ip = p->host_ip;
			o->allow = p->allow;
			found = true;
			i++;
		}
	}
	if (!found)
		LIST_ADD(&ep->ports, a, *p);
}

static int
add_ports(struct endpoint_spec *ep, const char *text, struct arena *a,
	  struct err *e)
{
	struct ports ports;

	if (text_to_ports(text, a, &ports, e) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < ports.count; i++)
		add_port(ep, &ports.v[i], a);
	return 0;
}

static int
update_ports(const struct parsed *p, struct service_spec *s, struct arena *a,
	     struct err *e)
{
	const struct strings *rm = flag_list(p, "publish-rm");
	const struct strings *add = flag_list(p, "publish-add");
	int r = 0;

	if (rm->count + add->count == 0)
		return 0;
	if (s->endpoint == NULL)
		s->endpoint = arena_alloc(a, sizeof(*s->endpoint));
	for (uint32_t i = 0; r == 0 && i < rm->count; i++)
		r = remove_ports(s->endpoint, rm->v[i], a, e);
	for (uint32_t i = 0; r == 0 && i < add->count; i++)
		r = add_ports(s->endpoint, add->v[i], a, e);
	return r;
}

/* Removes all addresses of a name. Rows have the form "ADDRESS NAME...". */
static void
host_remove(struct strings *hosts, const char *name)
{
	size_t len = strlen(name);
	uint32_t kept = 0;

	for (uint32_t i = 0; i < hosts->count; i++) {
		const char *at = strchr(hosts->v[i], ' ');
		bool has = false;

		while (at != NULL && !has) {
			at += strspn(at, " ");
			has = strcspn(at, " ") == len &&
			      memcmp(at, name, len) == 0;
			at = strchr(at, ' ');
		}
		if (!has)
			hosts->v[kept++] = hosts->v[i];
	}
	hosts->count = kept;
}

static int
update_hosts(const struct parsed *p, struct container_spec *c, struct arena *a,
	     struct err *e)
{
	const struct strings *rm = flag_list(p, "host-rm");
	const struct strings *add = flag_list(p, "host-add");
	const char *row;

	for (uint32_t i = 0; i < rm->count; i++) {
		if (strpbrk(rm->v[i], ":=") == NULL) {
			host_remove(&c->hosts, rm->v[i]);
			continue;
		}
		if (text_to_host(rm->v[i], a, &row, e) < 0)
			return -EINVAL;
		strings_remove(&c->hosts, row);
	}
	for (uint32_t i = 0; i < add->count; i++) {
		if (text_to_host(add->v[i], a, &row, e) < 0)
			return -EINVAL;
		strings_add(&c->hosts, a, row);
	}
	return 0;
}

static void
update_dns(const struct parsed *p, struct container_spec *c, struct arena *a)
{
	struct dns_config d = { 0 };

	if (c->dns != NULL)
		d = *c->dns;
	update_list(p, "dns", &d.nameservers, a);
	update_list(p, "dns-option", &d.options, a);
	update_list(p, "dns-search", &d.search, a);
	if (c->dns != NULL ||
	    d.nameservers.count + d.options.count + d.search.count > 0)
		c->dns = arena_dup(a, &d, sizeof(d));
}

static void
preference_remove(struct placement *to, const struct preference *gone)
{
	for (uint32_t i = 0; i < to->preferences.count;) {
		const struct spread *s = to->preferences.v[i].spread;

		if (s != NULL &&
		    str_eq(s->descriptor, gone->spread->descriptor))
			LIST_REMOVE(&to->preferences, i);
		else
			i++;
	}
}

static int
update_preferences(const struct parsed *p, struct placement *to,
		   struct arena *a, struct err *e)
{
	const struct strings *rm = flag_list(p, "placement-pref-rm");
	const struct strings *add = flag_list(p, "placement-pref-add");
	struct preference pref;

	for (uint32_t i = 0; i < rm->count; i++) {
		if (text_to_preference(rm->v[i], a, &pref, e) < 0)
			return -EINVAL;
		preference_remove(to, &pref);
	}
	for (uint32_t i = 0; i < add->count; i++) {
		if (text_to_preference(add->v[i], a, &pref, e) < 0)
			return -EINVAL;
		LIST_ADD(&to->preferences, a, pref);
	}
	return 0;
}

static int
update_placement(const struct parsed *p, struct task_spec *t, struct arena *a,
		 struct err *e)
{
	if (!flag_given(p, "constraint-add") &&
	    !flag_given(p, "constraint-rm") &&
	    !flag_given(p, "placement-pref-add") &&
	    !flag_given(p, "placement-pref-rm"))
		return 0;
	if (t->placement == NULL)
		t->placement = arena_alloc(a, sizeof(*t->placement));
	update_list(p, "constraint", &t->placement->constraints, a);
	return update_preferences(p, t->placement, a, e);
}

int
edit_update(const struct parsed *p, struct service_spec *s, struct arena *a,
	    struct err *e)
{
	struct container_spec *c = container_of_spec(s, a);

	if (flag_given(p, "image"))
		c->image = image_with_tag(flag_str(p, "image"), a);
	if (flag_given(p, "args") &&
	    text_to_words(flag_str(p, "args"), a, &c->args, e) < 0)
		return -EINVAL;
	if (flag_bool(p, "force"))
		s->task.force_update++;
	edit_pairs_of(p, "label", &s->labels, a);
	edit_pairs_of(p, "container-label", &c->labels, a);
	edit_pairs_of(p, "sysctl", &c->sysctls, a);
	update_list(p, "group", &c->groups, a);
	update_dns(p, c, a);
	content_update(p, c, a);
	if (update_env(p, &c->env, a, e) < 0 || update_mounts(p, c, a, e) < 0 ||
	    update_ulimits(p, c, a, e) < 0 || update_hosts(p, c, a, e) < 0 ||
	    update_ports(p, s, a, e) < 0 ||
	    routes_edit(s, flag_list(p, "route-rm"), flag_list(p, "route-add"),
			a, e) < 0 ||
	    update_placement(p, &s->task, a, e) < 0 ||
	    update_generic(p, &s->task, a, e) < 0 ||
	    host_flags_update(p, c, a, e) < 0)
		return -EINVAL;
	return edit_common(p, s, a, e);
}

/* ---- the command ----------------------------------------------------- */

static int
read_service(struct cli *cli, const char *ref, struct service *ret,
	     struct err *e)
{
	const char *path =
		arena_printf(&cli->arena, "/services/%s", cli_escape(cli, ref));
	struct buf body = { 0 };
	int r = cli_ask(cli, "GET", path, NULL, &body, e);

	if (r == 0)
		r = model_json_read(&service_type, body.p, body.len,
				    &cli->arena, ret, e);
	buf_fini(&body);
	return r;
}

static int
post_update(struct cli *cli, const struct parsed *p, const struct service *s,
	    struct params *params, struct err *e)
{
	const char *path =
		arena_printf(&cli->arena, "/services/%s/update", s->head.id);
	struct buf answer = { 0 };
	json_t *root = NULL;
	int r;

	params->version = (struct opt_u64){ true, s->head.version.index };
	r = service_send(cli, p, cli_path(cli, path, params), &s->spec, &answer,
			 e);
	if (r == 0)
		root = json_loadb(answer.p, answer.len, 0, NULL);
	cli_put_warnings(cli, root);
	json_decref(root);
	buf_fini(&answer);
	return r;
}

/* --rollback can be combined with --detach and --quiet only. */
static int
check_alone(const struct parsed *p, struct err *e)
{
	for (size_t i = 0; i < p->command->flag_count; i++) {
		const char *name = p->command->flags[i].name;

		if (p->flags[i].given && !str_eq(name, "rollback") &&
		    !str_eq(name, "detach") && !str_eq(name, "quiet"))
			return err_set(e, -EINVAL,
				       "other flags may not be combined with "
				       "--rollback");
	}
	return 0;
}

bool
edit_lost_race(const struct err *e)
{
	return old_says(e->msg, PHRASE_OUT_OF_SEQUENCE);
}

int
edit_rollback_error(struct cli *cli, const char *service, int r, struct err *e)
{
	if (r == 0 || !old_says(e->msg, PHRASE_NO_PREVIOUS_SPEC))
		return r;
	return err_set(
		e, r,
		"service %s has no earlier version to roll back to: it was not "
		"updated yet, or its last update was rolled back",
		cli_clean(&cli->arena, service));
}

static void
warn_of_idle_removals(struct cli *cli, const struct parsed *p)
{
	for (size_t i = 0; i < p->command->flag_count; i++)
		if (p->flags[i].given &&
		    str_ends(p->command->flags[i].name, "-rm"))
			fprintf(cli->err,
				"--%s changes nothing: check the service's "
				"settings with \"swarm service inspect\"\n",
				p->command->flags[i].name);
}

static int
update_once(struct cli *cli, const struct parsed *p, struct service *s,
	    struct err *e)
{
	/* Otherwise the managers keep the fields that Docker's client omits. */
	struct params params = { .complete = true };
	struct service_spec was;
	int r;

	*s = (struct service){ 0 };
	r = read_service(cli, p->args.v[0], s, e);
	if (r == 0 && flag_bool(p, "rollback"))
		return edit_rollback_error(
			cli, p->args.v[0],
			post_update(cli, p, s,
				    &(struct params){ .rollback = "previous" },
				    e),
			e);
	model_copy(&service_spec_type, &s->spec, &cli->arena, &was);
	if (r == 0)
		r = edit_update(p, &s->spec, &cli->arena, e);
	if (r == 0)
		r = edit_check(cli, p, &s->spec.task, e);
	if (r == 0)
		r = service_network_update(cli, p, &s->spec.task, e);
	if (r == 0 && model_equal(&service_spec_type, &was, &s->spec))
		warn_of_idle_removals(cli, p);
	if (r == 0)
		params.pin_failure = service_image_resolve(
			cli, p, flag_given(p, "image"), &s->spec);
	/* The user wants no registry asked, or it has failed just now. */
	if (r == 0 && flag_given(p, "image") &&
	    image_pin_is_wanted(s->spec.task.container->image))
		params.needs_current = NO;
	return r == 0 ? post_update(cli, p, s, &params, e) : r;
}

static int
cmd_service_update(struct cli *cli, const struct parsed *p)
{
	bool rollback = flag_bool(p, "rollback");
	struct service s = { 0 };
	struct err e;
	int r = rollback ? check_alone(p, &e) : 0;

	if (r == 0)
		r = update_once(cli, p, &s, &e);
	for (int i = 1;
	     r < 0 && !rollback && i < EDIT_TRIES_MAX && edit_lost_race(&e);
	     i++)
		r = update_once(cli, p, &s, &e);
	if (r < 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", cli_clean(&cli->arena, p->args.v[0]));
	return progress_follow(cli, p, s.head.id, CLI_OK);
}

static const struct flag update_flags[] = {
	SHARED_FLAGS,
	TYPED("args", 0, FLAG_STRING, "command",
	      "New arguments of the command, as one string; it is split into "
	      "words",
	      words_check),
	TYPED("config-add", 0, FLAG_LIST, "config", HELP_CONFIG,
	      config_ref_check),
	FLAG("config-rm", 0, FLAG_LIST, "Remove the config with this name"),
	FLAG("constraint-add", 0, FLAG_LIST, HELP_CONSTRAINT),
	FLAG("constraint-rm", 0, FLAG_LIST, "Delete this constraint"),
	TYPED("container-label-add", 0, FLAG_LIST, NULL, HELP_CONTAINER_LABEL,
	      label_check),
	FLAG("container-label-rm", 0, FLAG_LIST,
	     "Delete the containers' label with this key"),
	FLAG("device-add", 0, FLAG_LIST, HELP_DEVICE),
	FLAG("device-cgroup-rule-add", 0, FLAG_LIST, HELP_DEVICE_RULE),
	FLAG("device-cgroup-rule-rm", 0, FLAG_LIST, "Delete this device rule"),
	FLAG("device-rm", 0, FLAG_LIST,
	     "Remove the device with this path or name"),
	TYPED("dns-add", 0, FLAG_LIST, NULL,
	      "Add the name server at this address", ip_check),
	FLAG("dns-option-add", 0, FLAG_LIST,
	     "Add an option to resolv.conf, such as ndots:1"),
	FLAG("dns-option-rm", 0, FLAG_LIST,
	     "Delete this option from resolv.conf"),
	FLAG("dns-rm", 0, FLAG_LIST, "Delete the name server at this address"),
	FLAG("dns-search-add", 0, FLAG_LIST, "Add a DNS search domain"),
	FLAG("dns-search-rm", 0, FLAG_LIST, "Delete this search domain"),
	FLAG("endpoint-mode", 0, FLAG_STRING, HELP_ENDPOINT),
	TYPED("env-add", 0, FLAG_LIST, NULL, HELP_ENV, env_check),
	FLAG("env-rm", 0, FLAG_LIST, "Delete the variable with this name"),
	FLAG("force", 0, FLAG_BOOL,
	     "Replace all tasks, even if nothing has changed"),
	TYPED("generic-resource-add", 0, FLAG_LIST, NULL, HELP_GENERIC,
	      generic_check),
	FLAG("generic-resource-rm", 0, FLAG_LIST,
	     "Stop reserving resources of this kind"),
	FLAG("group-add", 0, FLAG_LIST,
	     "Add a supplementary group, by name or number"),
	FLAG("group-rm", 0, FLAG_LIST, "Delete this supplementary group"),
	TYPED("host-add", 0, FLAG_LIST, NULL, HELP_HOST, host_check),
	FLAG("host-rm", 0, FLAG_LIST, "Delete NAME[:ADDRESS] from /etc/hosts"),
	FLAG("image", 0, FLAG_STRING, "Run this image from now on"),
	TYPED("label-add", 0, FLAG_LIST, NULL, HELP_LABEL, label_check),
	FLAG("label-rm", 0, FLAG_LIST,
	     "Delete the service's label with this key"),
	TYPED("mount-add", 0, FLAG_LIST, "mount", HELP_MOUNT, mount_check),
	FLAG("mount-rm", 0, FLAG_LIST,
	     "Delete the mount at this path in the container"),
	TYPED("network-add", 0, FLAG_LIST, "network",
	      "Connect to a network: NAME, service:NAME, or "
	      "name=NAME,alias=ALIAS",
	      network_check),
	FLAG("network-rm", 0, FLAG_LIST, "Disconnect from this network"),
	TYPED("placement-pref-add", 0, FLAG_LIST, "pref", HELP_PREF,
	      pref_check),
	TYPED("placement-pref-rm", 0, FLAG_LIST, "pref",
	      "Delete this preference, given as spread=LABEL", pref_check),
	TYPED("publish-add", 0, FLAG_LIST, "port", HELP_PUBLISH, port_check),
	TYPED("publish-rm", 0, FLAG_LIST, "port",
	      "Unpublish the ports that point to TARGET[/udp], or only "
	      "PUBLISHED:TARGET",
	      port_check),
	FLAG("rollback", 0, FLAG_BOOL,
	     "Undo the last update, as 'swarm service rollback' does"),
	TYPED("route-add", 0, FLAG_LIST, "route", HELP_ROUTE, NULL),
	TYPED("route-rm", 0, FLAG_LIST, "route", "Stop serving HOST[/PATH]",
	      NULL),
	TYPED("secret-add", 0, FLAG_LIST, "secret", HELP_SECRET,
	      secret_ref_check),
	FLAG("secret-rm", 0, FLAG_LIST, "Remove the secret with this name"),
	TYPED("sysctl-add", 0, FLAG_LIST, NULL, HELP_SYSCTL, sysctl_check),
	FLAG("sysctl-rm", 0, FLAG_LIST, "Stop setting this kernel parameter"),
	TYPED("ulimit-add", 0, FLAG_LIST, "ulimit", HELP_ULIMIT, ulimit_check),
	FLAG("ulimit-rm", 0, FLAG_LIST,
	     "Delete the resource limit with this name"),
};

const struct command service_update_commands[] = {
	{ "service update", NULL, "[OPTIONS] SERVICE",
	  "Change a service's settings, with a rolling update",
	  "swarm service update --image nginx:1.27 --update-order start-first "
	  "web",
	  FLAG_ARRAY(update_flags), 1, 1, 0, cmd_service_update },
	{ 0 },
};
