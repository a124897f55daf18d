/* devices.c - see devices.h. */
#include "exec/oci/devices.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/gpus.h"
#include "core/model/text.h"

#define FOLDERS_MAX 4096 /* below one path */

struct search {
	struct arena *a;
	struct devices found;
	struct cdi_files cdi;
	struct strings cdi_faults;
	LIST_OF(const struct cdi_file *) applied;
};

/* The container has its own. */
static const char *const not_shared[] = { "/dev/pts", "/dev/shm", "/dev/mqueue",
					  "/dev/console" };

static bool
is_device(const struct stat *st)
{
	return S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode);
}

static struct device_node
node_of(const char *path, const struct stat *st)
{
	return (struct device_node){
		.path = path,
		.type = S_ISBLK(st->st_mode) ? 'b' : 'c',
		.major = major(st->st_rdev),
		.minor = minor(st->st_rdev),
		.mode = st->st_mode & 07777,
		.uid = st->st_uid,
		.gid = st->st_gid,
	};
}

/* A later node replaces one with the same path. permissions may be NULL. */
static void
add_node(struct search *s, struct device_node n, const char *permissions)
{
	uint32_t at = 0;

	while (at < s->found.nodes.count &&
	       !str_eq(s->found.nodes.v[at].path, n.path))
		at++;
	if (at == s->found.nodes.count)
		(void)array_push(&s->found.nodes, s->a);
	s->found.nodes.v[at] = n;
	if (permissions != NULL && n.type != 'p')
		*array_push(&s->found.rules, s->a) =
			(struct device_rule){ n.type, n.major, n.minor,
					      permissions };
}

/* ---- paths --------------------------------------------------------------- */

static bool
is_shared(const char *path)
{
	for (size_t i = 0; i < ARRAY_LEN(not_shared); i++)
		if (str_eq(path, not_shared[i]))
			return false;
	return true;
}

struct walk {
	const struct device *d;
	/* Links to devices count, as those in /dev/serial/by-id. */
	bool follows_links;
	struct strings folders; /* relative to the source */
	uint32_t count;		/* of devices */
};

static void
add_entry(struct search *s, struct walk *w, const char *name)
{
	const char *path = arena_printf(s->a, "%s%s", w->d->source, name);
	struct stat st;

	if (!is_shared(path) || lstat(path, &st) < 0)
		return;
	if (S_ISDIR(st.st_mode) && w->folders.count < FOLDERS_MAX)
		*array_push(&w->folders, s->a) = name;
	if (S_ISLNK(st.st_mode) && (!w->follows_links || stat(path, &st) < 0))
		return;
	if (!is_device(&st))
		return;
	add_node(s,
		 node_of(arena_printf(s->a, "%s%s", w->d->target, name), &st),
		 w->d->permissions);
	w->count++;
}

/* Returns the number of devices in the folder and below it. */
static uint32_t
add_folder(struct search *s, const struct device *d)
{
	struct walk w = { d, .follows_links = !str_eq(d->source, "/dev") };

	*array_push(&w.folders, s->a) = "";
	for (uint32_t i = 0; i < w.folders.count; i++) {
		const char *below = w.folders.v[i];
		DIR *dir =
			opendir(arena_printf(s->a, "%s%s", d->source, below));
		const struct dirent *it;

		while (dir != NULL && (it = readdir(dir)) != NULL)
			if (it->d_name[0] != '.')
				add_entry(s, &w,
					  arena_printf(s->a, "%s/%s", below,
						       it->d_name));
		if (dir != NULL)
			(void)closedir(dir);
	}
	return w.count;
}

static int
look(const char *path, struct stat *ret, struct err *e)
{
	if (stat(path, ret) == 0)
		return 0;
	if (errno == ENOENT)
		return err_set(e, -ENOENT, "this host has no device %s", path);
	return err_set(e, -errno, "cannot read the device %s: %s", path,
		       strerror(errno));
}

static int
add_path(struct search *s, const struct device *given, struct err *e)
{
	const struct device d = {
		path_clean(given->source, s->a),
		path_clean(str_or(given->target, given->source), s->a),
		str_or(given->permissions, "rwm"),
	};
	struct stat st;
	int r;

	if (d.source == NULL || d.target == NULL)
		return err_set(e, -EINVAL, "invalid device %s", given->source);
	r = look(d.source, &st, e);
	if (r < 0)
		return r;
	if (is_device(&st))
		add_node(s, node_of(d.target, &st), d.permissions);
	else if (!S_ISDIR(st.st_mode) || add_folder(s, &d) == 0)
		return err_set(e, -ENODEV,
			       "%s is not a device, or a directory that "
			       "contains devices",
			       d.source);
	return 0;
}

/* ---- CDI ----------------------------------------------------------------- */

static uint32_t
given_or(struct opt_i64 given, uint32_t otherwise)
{
	return given.set ? (uint32_t)given.v : otherwise;
}

/* The numbers of the host's node count if it exists: those in the file may be
 * from before a reboot. */
static int
add_cdi_node(struct search *s, const struct cdi_node *c, struct err *e)
{
	const char *path = str_or(c->host_path, c->path);
	struct device_node n = { c->path, str_or(c->type, "c")[0],
				 given_or(c->major, 0), given_or(c->minor, 0),
				 .mode = 0666 };
	struct stat st;
	int r = look(path, &st, e);

	if (r == 0 && is_device(&st))
		n = node_of(c->path, &st);
	else if (n.type != 'p' && (!c->major.set || str_empty(c->type)))
		return r < 0 ? r
			     : err_set(e, -ENODEV, "%s is not a device", path);
	n.type = n.type == 'u' ? 'c' : n.type;
	n.mode = given_or(c->mode, n.mode) & 07777;
	n.uid = given_or(c->uid, n.uid);
	n.gid = given_or(c->gid, n.gid);
	add_node(s, n,
		 str_eq(c->permissions, "none")
			 ? NULL
			 : str_or(c->permissions, "rwm"));
	return 0;
}

static int
add_edits(struct search *s, const struct cdi_edits *x, struct err *e)
{
	struct cdi_edits *to = &s->found.cdi;
	int r = 0;

	for (uint32_t i = 0; i < x->env.count; i++)
		*array_push(&to->env, s->a) = x->env.v[i];
	for (uint32_t i = 0; i < x->gids.count; i++)
		if (!str_eq(x->gids.v[i], "0"))
			strings_add(&to->gids, s->a, x->gids.v[i]);
	for (uint32_t i = 0; i < x->mounts.count; i++)
		*array_push(&to->mounts, s->a) = x->mounts.v[i];
	for (uint32_t i = 0; i < x->hooks.count; i++)
		*array_push(&to->hooks, s->a) = x->hooks.v[i];
	for (uint32_t i = 0; r == 0 && i < x->nodes.count; i++)
		r = add_cdi_node(s, &x->nodes.v[i], e);
	return r;
}

static int
add_cdi(struct search *s, const char *name, struct err *e)
{
	const struct cdi_file *f;
	const struct cdi_device *d = cdi_find(s->cdi, name, &f);
	bool applied = false;
	int r = 0;

	if (d == NULL)
		return err_set(e, -ENODEV, "no CDI file describes %s%s%s", name,
			       s->cdi_faults.count > 0 ? ": " : "",
			       s->cdi_faults.count > 0 ? s->cdi_faults.v[0]
						       : "");
	for (uint32_t i = 0; i < s->applied.count; i++)
		applied |= s->applied.v[i] == f;
	if (!applied) {
		*array_push(&s->applied, s->a) = f;
		r = add_edits(s, &f->edits, e);
	}
	if (r == 0)
		r = add_edits(s, &d->edits, e);
	return r < 0 ? err_wrap(e, r, "%s", name) : 0;
}

/* ---- all of them --------------------------------------------------------- */

static int
add_disks(struct search *s, const struct host_config *h, struct err *e)
{
	for (int k = 0; k < DISK_SETTING_COUNT; k++) {
		for (uint32_t i = 0; i < h->disks[k].count; i++) {
			const struct disk_limit *l = &h->disks[k].v[i];
			struct stat st;
			int r = look(str_or(l->path, ""), &st, e);

			if (r < 0)
				return r;
			if (!S_ISBLK(st.st_mode))
				return err_set(e, -ENODEV,
					       "cannot limit the use of %s: it "
					       "is not a block device",
					       l->path);
			*array_push(&s->found.disks[k], s->a) =
				(struct disk_value){ major(st.st_rdev),
						     minor(st.st_rdev),
						     l->value };
		}
	}
	return 0;
}

int
devices_find(const struct host_config *h, const struct strings *cdi_folders,
	     struct arena *a, struct devices *ret, struct err *e)
{
	struct search s = { .a = a };
	int r = add_disks(&s, h, e);

	if (h->privileged)
		(void)add_folder(&s, &(struct device){ "/dev", "/dev", NULL });
	for (uint32_t i = 0; r == 0 && i < h->devices.count; i++) {
		const char *source = str_or(h->devices.v[i].source, "");

		if (cdi_is_name(source) && s.cdi.count == 0)
			s.cdi = cdi_load(cdi_folders, a, &s.cdi_faults);
		r = source[0] == '/' ? add_path(&s, &h->devices.v[i], e)
				     : add_cdi(&s, source, e);
	}
	for (uint32_t i = 0; r == 0 && i < h->device_rules.count; i++)
		r = device_rule_read(str_or(h->device_rules.v[i], ""),
				     array_push(&s.found.rules, a), e);
	if (r == 0)
		*ret = s.found;
	return r;
}
