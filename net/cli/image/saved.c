/* saved.c - see saved.h. */
#include "net/cli/image/saved.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/protocol/oci.h"
#include "exec/archive/decompress.h"
#include "exec/archive/tar.h"
#include "net/cli/tree.h"
#include "net/cli/image/upload.h"

#define MEMBERS_MAX 4096
#define TEXT_MAX (4U << 20) /* bytes of the manifest or the configuration */

struct saved {
	struct cli *cli;
	int fd;
	struct arena a;
	struct map members; /* struct piece of each file, by name */
	struct docker_manifest manifest;
	struct oci_image image;
};

/* ---- the saved archive --------------------------------------------------- */

static int
add_member(struct saved *s, struct tar *t, const struct tar_entry *en,
	   struct err *e)
{
	struct piece m = { .size = en->size, .fd = s->fd };
	const char *name = arena_strdup(&s->a, en->name);
	const void *p;
	uint64_t at;
	size_t len;
	int r;

	if (en->link != NULL || en->size == 0)
		return 0;
	r = tar_piece(t, &p, &len, &at, e);
	m.offset = tar_position(t);
	map_put(&s->members, name, arena_dup(&s->a, &m, sizeof(m)));
	return r < 0 ? r : 0;
}

static int
list_members(struct saved *s, struct err *e)
{
	static const struct decompress_limits none = { UINT64_MAX, 1,
						       UINT64_MAX };
	struct decompress *u =
		decompress_new(decompress_read_fd, &s->fd, "it", &none);
	struct tar *t = tar_new(u, NULL);
	struct tar_entry en;
	uint32_t count = 0;
	int r;

	while ((r = tar_next(t, &en, e)) > 0) {
		r = ++count > MEMBERS_MAX
			    ? err_set(e, -EFBIG, "it has more than %d files",
				      MEMBERS_MAX)
			    : add_member(s, t, &en, e);
		if (r < 0)
			break;
	}
	tar_free(t);
	decompress_free(u);
	return r;
}

static int
read_text(struct saved *s, const char *name, struct piece *ret, struct err *e)
{
	const struct piece *m = map_get(&s->members, str_or(name, ""));
	char *text;

	if (m == NULL || m->size > TEXT_MAX)
		return err_set(e, -EPROTO, "%.100s is missing or too large",
			       str_or(name, "the configuration"));
	text = arena_alloc(&s->a, m->size + 1);
	if (pread(s->fd, text, m->size, (off_t)m->offset) != (ssize_t)m->size)
		return err_set(e, -EIO, "%.100s cannot be read", name);
	*ret = (struct piece){ text, .size = m->size };
	return 0;
}

static int
read_image(struct saved *s, struct piece *ret_config, struct err *e)
{
	struct docker_manifests all = { 0 };
	struct piece text = { 0 };
	int r = list_members(s, e);

	if (r == 0)
		r = read_text(s, "manifest.json", &text, e);
	if (r == 0)
		r = model_json_read_list(&docker_manifest_type, text.p,
					 text.size, &s->a, &all, e);
	if (r < 0)
		return r;
	if (all.count != 1)
		return err_set(e, -EPROTO, "it has %u images", all.count);
	s->manifest = all.v[0];
	r = read_text(s, s->manifest.config, ret_config, e);
	if (r == 0)
		r = model_json_read_loose(&oci_image_type, ret_config->p,
					  ret_config->size, &s->a, &s->image,
					  e);
	if (r == 0 &&
	    s->image.rootfs.diff_ids.count != s->manifest.layers.count)
		return err_set(e, -EPROTO,
			       "its manifest lists other layers than its "
			       "configuration");
	return r;
}

/* ---- the daemon's image -------------------------------------------------- */

static bool
read_config(const json_t *image, struct arena *a, struct oci_config *ret)
{
	char *text = json_dumps(tree_get(image, "Config"), JSON_COMPACT);
	struct err ignored;
	const bool ok =
		text != NULL &&
		model_json_read_loose(&oci_config_type, text, strlen(text), a,
				      ret, &ignored) == 0;

	free(text);
	return ok;
}

/* With containerd's store, Docker's ID is the digest of an index, which changes
 * with each build. Docker then does not tell the digest of the configuration.
 */
bool
saved_is_loaded(struct cli *cli, const char *name, const json_t *theirs)
{
	owned(arena_fini) struct arena a = { 0 };
	json_auto_t *ours = NULL;
	struct oci_config x, y;
	struct err ignored;

	if (theirs == NULL ||
	    cli_get(cli, arena_printf(&a, "/images/%s/json", name), &ours,
		    &ignored) < 0)
		return false;
	if (tree_get(theirs, "Descriptor") == NULL)
		return str_eq(tree_str(ours, "Id"), tree_str(theirs, "Id"));
	return tree_time(ours, "Created") == tree_time(theirs, "Created") &&
	       str_eq(tree_str(ours, "Architecture"),
		      tree_str(theirs, "Architecture")) &&
	       json_equal(tree_get(ours, "RootFS"),
			  tree_get(theirs, "RootFS")) &&
	       read_config(ours, &a, &x) && read_config(theirs, &a, &y) &&
	       model_equal(&oci_config_type, &x, &y);
}

/* ---- the load ------------------------------------------------------------ */

/* An image may have a layer twice; all but one are links in the archive. */
static int
load(struct saved *s, const char *name, struct saved_result *ret, struct err *e)
{
	const struct strings *ids = &s->image.rootfs.diff_ids;
	struct upload u = { name, .shown = name };
	int r = read_image(s, &u.config, e);

	if (r < 0)
		return err_wrap(e, r, "the archive that the builder saved");
	for (uint32_t i = 0; i < ids->count; i++) {
		struct piece *m = map_get(&s->members,
					  str_or(s->manifest.layers.v[i], ""));

		*array_push(&u.layers, &s->a) =
			(struct upload_layer){ str_or(ids->v[i], ""),
					       { m, m != NULL,
						 m != NULL ? m->size : 0 } };
	}
	r = upload_image(s->cli, &u, e);
	*ret = (struct saved_result){ ids->count, u.sent_count, u.sent_bytes };
	return r;
}

int
saved_load(struct cli *cli, int fd, const char *name, struct saved_result *ret,
	   struct err *e)
{
	struct saved s = { .cli = cli, .fd = fd };
	int r;

	if (lseek(fd, 0, SEEK_SET) < 0)
		return err_set(e, -errno, "the saved image cannot be read: %s",
			       strerror(errno));
	map_init(&s.members, 0);
	r = load(&s, name, ret, e);
	map_fini(&s.members);
	arena_fini(&s.a);
	return r;
}
