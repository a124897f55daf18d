/* contexts.c - the file of remembered clusters; see contexts.h. */
#include "net/cli/machine/contexts.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/cli/image/docker_config.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"

/* Returns NULL for a user without a home. */
const char *
contexts_folder(struct arena *a)
{
	const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	if (!str_empty(config))
		return arena_printf(a, "%s/swarm", config);
	return str_empty(home) ? NULL
			       : arena_printf(a, "%s/.config/swarm", home);
}

int
contexts_read(struct contexts *c, struct err *e)
{
	const char *dir = contexts_folder(&c->arena);
	char *text = NULL;
	json_error_t where;
	int r = 0;

	c->path = arena_printf(&c->arena, "%s/contexts.json", str_or(dir, ""));
	if (dir != NULL && fs_exists(c->path))
		r = text_file_read(c->path, -1, FS_FILE_MAX, &c->arena, &text,
				   e);
	if (r < 0)
		return r;
	c->file = json_loads(text != NULL ? text : "{\"Contexts\":{}}", 0,
			     &where);
	c->all = tree_get(c->file, "Contexts");
	if (json_is_object(c->all))
		return 0;
	return err_set(
		e, -EINVAL, "cannot read %s: %s; fix or delete it", c->path,
		c->file == NULL ? where.text : "\"Contexts\" is not an object");
}

int
contexts_edit(struct contexts *c, struct err *e)
{
	const char *dir = contexts_folder(&c->arena);
	int r;

	if (dir == NULL)
		return err_set(
			e, -EINVAL,
			"cannot store contexts: set HOME or XDG_CONFIG_HOME");
	r = fs_mkdirs(dir, 0700, e);
	if (r < 0)
		return err_wrap(e, r, "cannot store contexts");
	c->lock_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	(void)flock(c->lock_fd, LOCK_EX); /* NFS cannot lock a directory */
	return contexts_read(c, e);
}

int
contexts_save(struct contexts *c, struct err *e)
{
	return docker_config_write(c->path, c->file, e);
}

void
contexts_fini(struct contexts *c)
{
	if (c->lock_fd > 0)
		(void)close(c->lock_fd);
	json_decref(c->file);
	arena_fini(&c->arena);
}

int
contexts_find(const struct contexts *c, const char *name, json_t **ret,
	      struct err *e)
{
	json_t *context = json_object_get(c->all, name);

	if (context == NULL)
		return err_set(
			e, -EINVAL,
			"there is no context %.100s: see \"swarm context ls\"",
			name);
	*ret = context;
	return 0;
}

const char *
contexts_name_of(const struct contexts *c, const char *cluster_id)
{
	const char *name;
	json_t *context;

	json_object_foreach(c->all, name, context)
	{
		if (str_eq(tree_str(context, "ClusterID"), cluster_id))
			return name;
	}
	return NULL;
}

json_t *
contexts_put(struct contexts *c, const char *name, const char *cluster_id)
{
	if (json_object_get(c->all, name) == NULL) {
		json_t *context = json_object();

		tree_set(context, "ClusterID", json_string(cluster_id));
		tree_set(context, "Hosts", json_array());
		json_object_set_new(c->all, name, context);
	}
	return json_object_get(c->all, name);
}

/* Returns the first element with this member, or NULL. */
static json_t *
find_by(const json_t *list, const char *member, const char *value)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (str_eq(tree_str(json_array_get(list, i), member), value))
			return json_array_get(list, i);
	return NULL;
}

void
contexts_put_host(json_t *context, const char *address, const json_t *info)
{
	const char *id = tree_str(info, "Swarm.NodeID");
	json_t *hosts = tree_get(context, "Hosts");
	json_t *host = find_by(hosts, "NodeID", id);

	if (host == NULL)
		host = find_by(hosts, "Address", address);
	if (host == NULL) {
		host = json_object();
		if (json_array_append_new(hosts, host) < 0)
			return;
	}
	tree_set(host, "Address", json_string(address));
	tree_set(host, "NodeID", json_string(id));
	tree_set(host, "Hostname", json_string(tree_str(info, "Name")));
}

void
contexts_prefer(json_t *context, const char *address)
{
	json_t *hosts = tree_get(context, "Hosts");

	for (size_t i = 0; i < json_array_size(hosts); i++) {
		json_t *host = json_array_get(hosts, i);

		if (!str_eq(tree_str(host, "Address"), address))
			continue;
		json_array_insert(hosts, 0, host);
		json_array_remove(hosts, i + 1);
	}
}

static void
take_role(const json_t *hosts, const json_t *nodes, const char *role,
	  json_t *to)
{
	for (size_t i = 0; i < json_array_size(hosts); i++) {
		json_t *host = json_array_get(hosts, i);
		const json_t *node =
			find_by(nodes, "ID", tree_str(host, "NodeID"));

		if (str_eq(tree_str(node, "Spec.Role"), role))
			json_array_append(to, host);
	}
}

void
contexts_refresh(struct cli *cli)
{
	owned(contexts_fini) struct contexts c = { 0 };
	json_auto_t *nodes = NULL, *kept = json_array();
	json_t *context = NULL;
	struct err e;

	if (cli->context == NULL || cli_get(cli, "/nodes", &nodes, &e) < 0 ||
	    contexts_edit(&c, &e) < 0 ||
	    contexts_find(&c, cli->context, &context, &e) < 0)
		return;
	take_role(tree_get(context, "Hosts"), nodes, "manager", kept);
	take_role(tree_get(context, "Hosts"), nodes, "worker", kept);
	if (json_array_size(kept) == 0)
		return;
	tree_set(context, "Hosts", json_incref(kept));
	(void)contexts_save(&c, &e); /* the previous list also works */
}
