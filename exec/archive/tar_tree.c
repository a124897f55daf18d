/* tar_tree.c - see tar_tree.h. */
#include "exec/archive/tar_tree.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/map.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/archive/tar.h"

#define LINKS_MAX 40
#define KEY_MAX (NAME_MAX + 32)
#define NODE_COST 200 /* bytes, without its name and data */

struct tar_tree {
	struct arena a;
	struct map nodes; /* by key_of() */
	struct tar_node *top;
	struct tar_spare spare; /* the part that is still free */
	size_t count, bytes;
	size_t entries; /* which may all have one name */
};

/* Returns false if the name is too long. */
static bool
key_of(const struct tar_node *folder, const char *name, size_t len,
       char ret[KEY_MAX])
{
	return len <= NAME_MAX &&
	       snprintf(ret, KEY_MAX, "%p/%.*s", (const void *)folder, (int)len,
			name) > 0;
}

/* Returns the length of the next name, after skipping slashes and ".". */
static size_t
next_name(const char **path)
{
	for (;;) {
		*path += strspn(*path, "/");
		if (strcspn(*path, "/") != 1 || **path != '.')
			return strcspn(*path, "/");
		++*path;
	}
}

static bool
is_dots(const char *name, size_t len)
{
	return len == 2 && str_starts(name, "..");
}

/* ---- looking up ---------------------------------------------------------- */

static int
step(const struct tar_tree *t, const struct tar_node **at, const char *name,
     size_t len)
{
	char key[KEY_MAX];

	if (is_dots(name, len) && *at == t->top)
		return -EXDEV;
	if (!S_ISDIR((*at)->mode) || !key_of(*at, name, len, key))
		return -ENOENT;
	*at = is_dots(name, len) ? (*at)->up : map_get(&t->nodes, key);
	return *at != NULL ? 0 : -ENOENT;
}

int
tar_tree_find(const struct tar_tree *t, const char *path,
	      enum tar_last_link last, const struct tar_node **ret)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct tar_node *at = t->top;
	unsigned links = 0;
	size_t len;

	while ((len = next_name(&path)) > 0) {
		const int r = step(t, &at, path, len);

		if (r < 0)
			return r;
		path += len;
		if (!S_ISLNK(at->mode) ||
		    (last == TAR_NO_FOLLOW && next_name(&path) == 0))
			continue;
		if (at->data.p[0] == '/')
			return -EXDEV;
		if (++links > LINKS_MAX)
			return -ELOOP;
		path = arena_printf(&a, "%s/%s", (const char *)at->data.p,
				    path);
		at = at->up;
	}
	*ret = at;
	return 0;
}

const struct tar_node *
tar_tree_top(const struct tar_tree *t)
{
	return t->top;
}

void
tar_tree_descend(struct tar_tree *t, const struct tar_node *folder)
{
	t->top = (struct tar_node *)folder;
}

/* ---- reading ------------------------------------------------------------- */

static int
charge(struct tar_tree *t, size_t bytes, struct err *e)
{
	t->bytes += bytes;
	if (max_u64(t->count, t->entries) <= TAR_TREE_FILES_MAX &&
	    t->bytes <= (size_t)TAR_TREE_MIB_MAX << 20)
		return 0;
	return err_set(e, -EFBIG,
		       "it has more than %d files, or more than %d MB of small "
		       "ones: include only the compose files and the files "
		       "that they refer to",
		       TAR_TREE_FILES_MAX, TAR_TREE_MIB_MAX);
}

/* Returns the node of an entry, and makes the folders on its way; or NULL. */
static struct tar_node *
make_node(struct tar_tree *t, const char *name, struct err *e)
{
	struct tar_node *at = t->top;
	char key[KEY_MAX];
	size_t len;

	for (const char *s = name; (len = next_name(&s)) > 0; s += len) {
		struct tar_node *next;

		if (is_dots(s, len) || !S_ISDIR(at->mode) ||
		    !key_of(at, s, len, key)) {
			err_set(e, -EINVAL,
				"its file %.200s has \"..\" or a name that is "
				"too long, or is inside a link or a file",
				name);
			return NULL;
		}
		next = map_get(&t->nodes, key);
		if (next == NULL) {
			t->count++;
			if (charge(t, NODE_COST + 2 * len, e) < 0)
				return NULL;
			next = arena_alloc(&t->a, sizeof(*next));
			*next = (struct tar_node){ arena_strndup(&t->a, s, len),
						   S_IFDIR | 0755, .up = at,
						   .next = at->in };
			at->in = next;
			(void)map_put(&t->nodes, arena_strdup(&t->a, key),
				      next);
		}
		at = next;
	}
	return at;
}

/* Small files may be secrets, so they stay off the spare memory while they can.
 */
static int
find_room(struct tar_tree *t, uint64_t size, uint8_t **ret, struct err *e)
{
	const bool is_small = size <= TAR_TREE_FILE_BYTES_MAX;

	if (size < t->spare.size &&
	    (!is_small || t->bytes > (size_t)TAR_TREE_MIB_MAX << 19)) {
		*ret = t->spare.p;
		t->spare =
			(struct tar_spare){ *ret + size, t->spare.size - size };
	} else if (is_small) {
		if (charge(t, size, e) < 0)
			return -EFBIG;
		*ret = arena_alloc(&t->a, size + 1);
	}
	return 0;
}

static int
read_data(struct tar_tree *t, struct tar *in, struct tar_node *to,
	  struct err *e)
{
	uint64_t offset;
	const void *p;
	uint8_t *data = NULL;
	size_t len;
	int r = find_room(t, to->size, &data, e);

	if (r < 0 || data == NULL)
		return r;
	while ((r = tar_piece(in, &p, &len, &offset, e)) > 0) {
		if (offset > to->size || len > to->size - offset)
			return err_set(e, -EPROTO,
				       "a file is longer than its header says");
		if (len > 0)
			memcpy(data + offset, p, len);
	}
	to->data = (struct bytes){ data, to->size };
	return r;
}

static int
add_entry(struct tar_tree *t, struct tar *in, const struct tar_entry *en,
	  struct err *e)
{
	struct tar_node *to = make_node(t, en->name, e);
	const struct tar_node *same = NULL;

	if (to == NULL)
		return -EINVAL;
	t->entries++;
	if (charge(t, 0, e) < 0)
		return -EFBIG;
	if (en->hard && tar_tree_find(t, en->link, TAR_NO_FOLLOW, &same) < 0)
		return err_set(e, -EINVAL,
			       "its link %.200s does not point to a file",
			       en->name);
	if ((to == t->top || to->in != NULL) && (same || !S_ISDIR(en->mode)))
		return err_set(e, -EINVAL, "%.200s is a folder and a file",
			       en->name);
	to->mode = same != NULL ? same->mode : en->mode;
	to->mtime = en->mtime;
	to->size = same != NULL ? same->size : en->size;
	to->data = same != NULL ? same->data : (struct bytes){ 0 };
	if (same == NULL && S_ISLNK(to->mode)) {
		to->mode |= 0777; /* as on Linux */
		const char *target = arena_strdup(&t->a, str_or(en->link, "."));

		to->data = (struct bytes){ (const uint8_t *)target,
					   strlen(target) };
		return charge(t, to->data.len, e);
	}
	return same == NULL && S_ISREG(to->mode) ? read_data(t, in, to, e) : 0;
}

int
tar_tree_read(decompress_read_fn *read, void *ctx, struct tar_spare spare,
	      struct tar_tree **ret, struct err *e)
{
	static const struct decompress_limits limits = { UINT64_C(16) << 30,
							 2000,
							 UINT64_C(1) << 30 };
	struct decompress *u = decompress_new(read, ctx, "it", &limits);
	struct tar_tree *t = mem_new(sizeof(*t));
	struct tar *in = tar_new(u, NULL);
	struct tar_entry en;
	int r;

	t->spare = spare;
	map_init(&t->nodes, 0);
	t->top = arena_alloc(&t->a, sizeof(*t->top));
	*t->top = (struct tar_node){ "", .mode = S_IFDIR | 0755 };
	while ((r = tar_next(in, &en, e)) > 0 &&
	       (r = add_entry(t, in, &en, e)) == 0)
		;
	if (r == 0 && !tar_has_end(in))
		r = err_set(e, -EPROTO,
			    "it is empty or truncated: check whether the "
			    "program that created it failed");
	r = r ?: tar_drain(in, e);
	tar_free(in);
	decompress_free(u);
	if (r < 0)
		tar_tree_free(t);
	else
		*ret = t;
	return r;
}

void
tar_tree_free(struct tar_tree *t)
{
	if (t == NULL)
		return;
	map_fini(&t->nodes);
	arena_wipe(&t->a);
	mem_free(t);
}
