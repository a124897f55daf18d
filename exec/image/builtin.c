/*
 * builtin.c - swarm/whoami:latest and swarm/ui:latest, images that contain this
 * binary. They are identical on all nodes with the same version. Nothing is
 * read, hashed or written before a container uses one.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/protocol/overview.h"
#include "exec/image/load/archive.h"
#include "exec/archive/digest.h"
#include "exec/image/images.h"
#include "exec/archive/tree.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"

#define BUILTIN_PREFIX "whoami-"
/* The layer has no tar, so its diff ID is the digest of this name. */
#define BUILTIN_LAYER "swarm/whoami layer 1"

static const struct image_row {
	const char *repository;
	const char *command[3]; /* with the program, the entry point */
	const char *ports;
} images[] = {
	{ "docker.io/swarm/whoami", { "whoami" }, "{\"80/tcp\":{}}" },
	{ "docker.io/" UI_IMAGE, { "ui", "--public" }, "{\"8080/tcp\":{}}" },
};
_Static_assert(ARRAY_LEN(images) == BUILTINS, "a built-in image has no row");

/* rest ends with NULL. */
static void
put_list(struct json *w, const char *key, const char *first,
	 const char *const *rest)
{
	json_put_open(w, key, '[');
	json_str(w, first);
	for (; *rest != NULL; rest++)
		json_str(w, *rest);
	json_close(w, ']');
}

static const char *
digest_text(struct arena *a, const char *text)
{
	char hex[DIGEST_HEX_LEN + 1];

	digest_of(text, strlen(text), hex);
	return arena_printf(a, DIGEST_PREFIX "%s", hex);
}

static const char *
make_config(const struct image_row *row, struct arena *a)
{
	static const char *const none[] = { NULL };
	owned(buf_fini) struct buf text = { 0 };
	struct json w = { .out = &text };

	json_open(&w, '{');
	json_put_str(&w, "architecture", oci_architecture());
	json_put_str(&w, "os", "linux");
	json_put_str(&w, "created", "2025-01-01T00:00:00Z");
	json_put_open(&w, "config", '{');
	put_list(&w, "Entrypoint", "/swarm", row->command);
	json_key(&w, "ExposedPorts");
	json_raw(&w, row->ports);
	json_put_str(&w, "WorkingDir", "/");
	json_put_str(&w, "StopSignal", "SIGTERM");
	json_close(&w, '}');
	json_put_open(&w, "rootfs", '{');
	json_put_str(&w, "type", "layers");
	put_list(&w, "diff_ids", digest_text(a, BUILTIN_LAYER), none);
	json_close(&w, '}');
	json_close(&w, '}');
	return arena_strndup(a, text.p, text.len);
}

/* The layer cannot be pulled, so the manifest lists none. */
static const char *
make_manifest(struct arena *a, const char *id, size_t config_len)
{
	return arena_printf(a,
			    "{\"schemaVersion\":2,\"mediaType\":\"%s\","
			    "\"config\":{\"mediaType\":\"%s\",\"digest\":"
			    "\"%s\",\"size\":%zu},\"layers\":[]}",
			    OCI_MEDIA_MANIFEST, OCI_MEDIA_CONFIG, id,
			    config_len);
}

static void
make_image(const struct image_row *row, struct arena *a,
	   struct builtin_image *ret)
{
	struct image_record *r = &ret->record;
	const char *manifest;
	struct stat st = { 0 };

	ret->config = make_config(row, a);
	r->id = digest_text(a, ret->config);
	manifest = make_manifest(a, r->id, strlen(ret->config));
	r->manifest_type = OCI_MEDIA_MANIFEST;
	r->manifest_digest = digest_text(a, manifest);
	r->manifest_size = (int64_t)strlen(manifest);
	strings_add(&r->tags, a, arena_printf(a, "%s:latest", row->repository));
	strings_add(
		&r->digests, a,
		arena_printf(a, "%s@%s", row->repository, r->manifest_digest));
	strings_add(&r->layers, a,
		    digest_hex_part(digest_text(a, BUILTIN_LAYER)));
	r->architecture = oci_architecture();
	r->os = "linux";
	r->created = INT64_C(1735689600) * NS_PER_S; /* as in the config */
	/* On failure the size is 0. */
	(void)stat(spawn_static_self(SPAWN_SELF), &st);
	r->size = st.st_size;
}

void
builtin_init(struct images *im)
{
	for (size_t i = 0; i < BUILTINS; i++)
		make_image(&images[i], &im->builtin_arena, &im->builtins[i]);
}

const struct builtin_image *
builtin_of(const struct images *im, const struct image_record *r)
{
	for (size_t i = 0; i < BUILTINS; i++)
		if (r == &im->builtins[i].record)
			return &im->builtins[i];
	return NULL;
}

static int
cannot(const char *what, struct err *e)
{
	int code = -errno;

	return err_set(e, code, "cannot %s the built-in image: %s", what,
		       strerror(-code));
}

static int
copy_self(int dir, struct err *e)
{
	own_fd int from =
		open(spawn_static_self(SPAWN_SELF), O_RDONLY | O_CLOEXEC);
	own_fd int to = openat(
		dir, "swarm",
		O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0755);
	ssize_t n;

	if (from < 0 || to < 0)
		return cannot("make", e);
	do
		n = sendfile(to, from, NULL, 1 << 30);
	while (n > 0 || (n < 0 && errno == EINTR));
	if (n < 0 || fchmod(to, 0755) < 0)
		return cannot("write", e);
	return fsync(to) < 0 ? cannot("sync", e) : 0;
}

/* Creates the layer in tmp/ and renames it, so that an incomplete copy is never
 * run. */
static int
make_layer(struct images *im, const char *path, struct err *e)
{
	char tmp[64];
	own_fd int dir = -1;
	int r;

	snprintf(tmp, sizeof(tmp), "tmp/trash-whoami-%d", (int)getpid());
	/* If this fails, mkdir reports it. */
	(void)fs_remove_at(im->dir, tmp, NULL);
	r = fs_mkdir_at(im->dir, tmp, 0755, e);
	if (r < 0)
		return r;
	dir = openat(im->dir, tmp, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0 || fchmod(dir, 0755) < 0)
		return cannot("make", e);
	r = copy_self(dir, e);
	if (r < 0) {
		/* A partial copy would keep a full disk full. */
		(void)fs_remove_at(im->dir, tmp, NULL);
		return r;
	}
	if (renameat(im->dir, tmp, im->dir, path) == 0)
		return 0;
	if (errno != EEXIST && errno != ENOTEMPTY)
		return cannot("move", e);
	(void)fs_remove_at(im->dir, tmp, NULL); /* another process created it */
	return 0;
}

/* The directory's name depends on the program file, so an upgrade creates a new
 * layer. */
int
builtin_layer(struct images *im, struct arena *a, const char **ret,
	      struct err *e)
{
	struct stat st;
	const char *path;
	int r;

	if (stat(spawn_static_self(SPAWN_SELF), &st) < 0)
		return cannot("find the program of", e);
	path = arena_printf(a, "layers/" BUILTIN_PREFIX "%llx-%llx-%llx",
			    (unsigned long long)st.st_ino,
			    (unsigned long long)st.st_size,
			    (unsigned long long)st.st_mtim.tv_sec * 1000000000 +
				    (unsigned long long)st.st_mtim.tv_nsec);
	if (faccessat(im->dir, path, F_OK, 0) < 0) {
		r = make_layer(im, path, e);
		if (r < 0)
			return r;
	}
	*ret = arena_printf(a, "%s/%s", im->path, path);
	return 0;
}
