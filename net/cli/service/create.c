/* create.c - "service create": converts flags to a spec, sends it, and
 * waits for the service. */
#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/settings_table.h"
#include "net/cli/rows.h"
#include "net/cli/service/flags.h"
#include "net/cli/service/host_flags.h"
#include "net/cli/service/routes.h"
#include "net/cli/service/secrets.h"
#include "net/cli/service/progress.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/image.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"
#include "net/cli/volume/warnings.h"

struct kvs
edit_pairs(const struct strings *rows, struct arena *a)
{
	struct kvs m = { 0 };

	for (uint32_t i = 0; i < rows->count; i++) {
		size_t len = strcspn(rows->v[i], "=");

		m = kvs_with(&m, a, arena_strndup(a, rows->v[i], len),
			     rows->v[i][len] == '=' ? rows->v[i] + len + 1
						    : "");
	}
	return m;
}

static int
create_mode(const struct parsed *p, struct service_spec *s, struct arena *a,
	    struct err *e)
{
	const char *word = flag_str(p, "mode");
	int mode = MODE_REPLICATED;

	if (flag_given(p, "schedule") && !flag_given(p, "mode"))
		word = enum_name(&mode_names, MODE_REPLICATED_JOB);
	while (mode <= MODE_GLOBAL_JOB &&
	       !str_eq(word, enum_name(&mode_names, mode)))
		mode++;
	switch ((enum mode)mode) {
	case MODE_REPLICATED:
		s->mode.replicated =
			arena_alloc(a, sizeof(*s->mode.replicated));
		return 0;
	case MODE_GLOBAL:
		s->mode.global = arena_alloc(a, sizeof(*s->mode.global));
		return 0;
	case MODE_REPLICATED_JOB:
		s->mode.replicated_job =
			arena_alloc(a, sizeof(*s->mode.replicated_job));
		return 0;
	case MODE_GLOBAL_JOB:
		s->mode.global_job =
			arena_alloc(a, sizeof(*s->mode.global_job));
		return 0;
	}
	return err_set(e, -EINVAL,
		       "Unknown mode: %s, only replicated and global supported",
		       word);
}

int
edit_hosts(struct container_spec *c, const struct strings *rows,
	   struct arena *a, struct err *e)
{
	for (uint32_t i = 0; i < rows->count; i++) {
		const char *host;

		if (text_to_host(rows->v[i], a, &host, e) < 0)
			return -EINVAL;
		strings_add(&c->hosts, a, host);
	}
	return 0;
}

static int
create_lists(const struct parsed *p, struct container_spec *c, struct arena *a,
	     struct err *e)
{
	const struct strings *mounts = flag_list(p, "mount");
	const struct strings *ulimits = flag_list(p, "ulimit");

	c->mounts.v = arena_array(a, mounts->count, sizeof(*c->mounts.v));
	for (; c->mounts.count < mounts->count; c->mounts.count++)
		if (text_to_mount(mounts->v[c->mounts.count], a,
				  &c->mounts.v[c->mounts.count], e) < 0)
			return -EINVAL;
	for (uint32_t i = 0; i < ulimits->count; i++)
		if (edit_ulimit(c, ulimits->v[i], a, e) < 0)
			return -EINVAL;
	return 0;
}

static void
create_dns(const struct parsed *p, struct container_spec *c, struct arena *a)
{
	if (!flag_given(p, "dns") && !flag_given(p, "dns-search") &&
	    !flag_given(p, "dns-option"))
		return;
	c->dns = arena_alloc(a, sizeof(*c->dns));
	c->dns->nameservers = *flag_list(p, "dns");
	c->dns->search = *flag_list(p, "dns-search");
	c->dns->options = *flag_list(p, "dns-option");
}

static int
create_ports(const struct parsed *p, struct service_spec *s, struct arena *a,
	     struct err *e)
{
	const struct strings *rows = flag_list(p, "publish");
	struct endpoint_spec *ep;

	ep = s->endpoint = arena_alloc(a, sizeof(*ep));
	ep->mode = ENDPOINT_VIP;
	for (uint32_t i = 0; i < rows->count; i++) {
		struct port_config *v;
		struct ports ports;

		if (text_to_ports(rows->v[i], a, &ports, e) < 0)
			return -EINVAL;
		v = arena_array(a, ep->ports.count + ports.count, sizeof(*v));
		if (ep->ports.count > 0)
			memcpy(v, ep->ports.v, ep->ports.count * sizeof(*v));
		memcpy(v + ep->ports.count, ports.v, ports.count * sizeof(*v));
		ep->ports.v = v;
		ep->ports.count += ports.count;
	}
	return 0;
}

static int
create_networks(const struct parsed *p, struct task_spec *t, struct arena *a,
		struct err *e)
{
	const struct strings *rows = flag_list(p, "network");

	t->networks.v = arena_array(a, rows->count, sizeof(*t->networks.v));
	for (; t->networks.count < rows->count; t->networks.count++)
		if (text_to_network(rows->v[t->networks.count], a,
				    &t->networks.v[t->networks.count], e) < 0)
			return -EINVAL;
	return 0;
}

static int
create_preferences(const struct parsed *p, struct task_spec *t, struct arena *a,
		   struct err *e)
{
	const struct strings *prefs = flag_list(p, "placement-pref");
	struct placement *to;

	if (prefs->count == 0)
		return 0;
	to = task_placement(t, a);
	to->preferences.v =
		arena_array(a, prefs->count, sizeof(*to->preferences.v));
	for (; to->preferences.count < prefs->count; to->preferences.count++)
		if (text_to_preference(
			    prefs->v[to->preferences.count], a,
			    &to->preferences.v[to->preferences.count], e) < 0)
			return -EINVAL;
	return 0;
}

static void
read_image(const struct parsed *p, struct container_spec *c, struct arena *a)
{
	const bool by_flag = (p->command->marks & COMMAND_IMAGE_FLAG) &&
			     flag_given(p, "image");

	c->image = image_with_tag(by_flag ? flag_str(p, "image") : p->args.v[0],
				  a);
	c->args =
		by_flag ? p->args
			: (struct strings){ p->args.v + 1, p->args.count - 1 };
}

int
edit_new(const struct parsed *p, struct service_spec *s, struct arena *a,
	 struct err *e)
{
	struct container_spec *c = container_of_spec(s, a);

	read_image(p, c, a);
	c->init = flag_bool(p, "init") ? YES : NO;
	s->name = flag_str(p, "name");
	c->sysctls = edit_pairs(flag_list(p, "sysctl"), a);
	if (flag_given(p, "constraint"))
		task_placement(&s->task, a)->constraints =
			*flag_list(p, "constraint");
	create_dns(p, c, a);
	content_create(p, c, a);
	if (create_lists(p, c, a, e) < 0 || create_ports(p, s, a, e) < 0 ||
	    create_networks(p, &s->task, a, e) < 0 ||
	    host_flags_new(p, c, a, e) < 0 ||
	    env_read(flag_list(p, "env-file"), flag_list(p, "env"), a, &c->env,
		     e) < 0)
		return -EINVAL;
	return 0;
}

int
edit_create(const struct parsed *p, struct service_spec *s, struct arena *a,
	    struct err *e)
{
	struct container_spec *c = container_of_spec(s, a);

	s->labels = edit_pairs(flag_list(p, "label"), a);
	c->labels = edit_pairs(flag_list(p, "container-label"), a);
	c->groups = *flag_list(p, "group");
	if (create_mode(p, s, a, e) < 0 || edit_new(p, s, a, e) < 0 ||
	    edit_hosts(c, flag_list(p, "host"), a, e) < 0 ||
	    routes_edit(s, &(struct strings){ 0 }, flag_list(p, "route"), a,
			e) < 0 ||
	    create_preferences(p, &s->task, a, e) < 0 ||
	    create_generic(p, &s->task, a, e) < 0)
		return -EINVAL;
	return edit_common(p, s, a, e);
}

/* Returns the ID from {"ID":"...","Warnings":[...]} and prints the warnings. */
static const char *
read_created(struct cli *cli, struct buf *body)
{
	json_t *root = json_loadb(body->p, body->len, 0, NULL);
	const char *text = json_string_value(json_object_get(root, "ID"));

	text = text ? arena_strdup(&cli->arena, text) : NULL;
	cli_put_warnings(cli, root);
	json_decref(root);
	return text;
}

static int
cmd_service_create(struct cli *cli, const struct parsed *p)
{
	struct service_spec spec = { 0 };
	struct buf answer = { 0 };
	const char *id = NULL;
	struct err e;
	int r;

	if (edit_create(p, &spec, &cli->arena, &e) < 0 ||
	    edit_check(cli, p, &spec.task, &e) < 0)
		return cli_fail_err(cli, &e);
	/* it has printed a warning */
	(void)service_image_resolve(cli, p, true, &spec);
	r = service_send(cli, p, "/services/create", &spec, &answer, &e);
	if (r == 0)
		id = read_created(cli, &answer);
	buf_fini(&answer);
	if (r < 0)
		return cli_fail_err(cli, &e);
	if (id == NULL)
		return cli_fail(cli, "the daemon's response has no service ID");
	fprintf(cli->out, "%s\n", id);
	if (flag_bool(p, "detach")) {
		warnings_print_of_image(cli, &spec);
		return CLI_OK;
	}
	return progress_follow(cli, p, id, CLI_OK);
}

static const struct flag create_flags[] = {
	SHARED_FLAGS,
	FLAG("image", 0, FLAG_STRING,
	     "Image to run, instead of the first argument"),
	TYPED("config", 0, FLAG_LIST, "config", HELP_CONFIG, config_ref_check),
	FLAG("constraint", 0, FLAG_LIST, HELP_CONSTRAINT),
	TYPED("container-label", 0, FLAG_LIST, NULL, HELP_CONTAINER_LABEL,
	      label_check),
	FLAG("device", 0, FLAG_LIST, HELP_DEVICE),
	FLAG("device-cgroup-rule", 0, FLAG_LIST, HELP_DEVICE_RULE),
	TYPED("dns", 0, FLAG_LIST, NULL, HELP_DNS, ip_check),
	FLAG("dns-option", 0, FLAG_LIST, HELP_DNS_OPTION),
	FLAG("dns-search", 0, FLAG_LIST, HELP_DNS_SEARCH),
	PRESET("endpoint-mode", 0, FLAG_STRING, "vip", HELP_ENDPOINT),
	TYPED("env", 'e', FLAG_LIST, NULL, HELP_ENV, env_check),
	FLAG("env-file", 0, FLAG_LIST, HELP_ENV_FILE),
	TYPED("generic-resource", 0, FLAG_LIST, NULL, HELP_GENERIC,
	      generic_check),
	FLAG("group", 0, FLAG_LIST, HELP_GROUP),
	TYPED("host", 0, FLAG_LIST, NULL, HELP_HOST, host_check),
	TYPED("label", 'l', FLAG_LIST, NULL, HELP_LABEL, label_check),
	PRESET("mode", 0, FLAG_STRING, "replicated",
	       "\"replicated\" keeps --replicas tasks running, \"global\" one "
	       "per node; \"replicated-job\" and \"global-job\" run them to "
	       "completion"),
	TYPED("mount", 0, FLAG_LIST, "mount", HELP_MOUNT, mount_check),
	FLAG("name", 0, FLAG_STRING,
	     "Name of the service, also in DNS (default a generated one)"),
	TYPED("network", 0, FLAG_LIST, "network",
	      HELP_NETWORK
	      "; service:NAME makes it a sidecar in that service's network",
	      network_check),
	TYPED("placement-pref", 0, FLAG_LIST, "pref", HELP_PREF, pref_check),
	TYPED("publish", 'p', FLAG_LIST, "port", HELP_PUBLISH, port_check),
	TYPED("route", 0, FLAG_LIST, "route", HELP_ROUTE, NULL),
	TYPED("secret", 0, FLAG_LIST, "secret", HELP_SECRET, secret_ref_check),
	TYPED("sysctl", 0, FLAG_LIST, NULL, HELP_SYSCTL, sysctl_check),
	TYPED("ulimit", 0, FLAG_LIST, "ulimit", HELP_ULIMIT, ulimit_check),
};

const struct command service_create_commands[] = {
	{ "service create", NULL, "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Start a service and wait until its tasks run",
	  "swarm service create --name web --replicas 3 -p 8080:80 "
	  "swarm/whoami",
	  FLAG_ARRAY(create_flags), 1, ARGS_MANY,
	  COMMAND_FLAGS_FIRST | COMMAND_IMAGE_FLAG, cmd_service_create },
	{ 0 },
};
