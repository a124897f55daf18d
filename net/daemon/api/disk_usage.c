/*
 * disk_usage.c - GET /system/df: the disk space used by images, containers and
 * volumes; and POST /volumes/prune, which says how much it freed. The sizes of
 * images are known; those of the others are measured.
 */
#include <errno.h>

#include "core/agent/agent.h"
#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/mount/volumes_api.h"
#include "exec/mount/volumes_remove.h"
#include "exec/image/image.h"
#include "exec/log/files.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/dir_size.h"
#include "exec/mount/volumes_copies.h"
#include "exec/os/fs.h"

/* The types that a client can ask for. The others are null in the answer. */
static const char *const kinds[] = { "image", "container", "volume",
				     "build-cache" };
enum kind { IMAGES, CONTAINERS, VOLUMES, BUILD_CACHE };

struct usage {
	struct daemon *d;
	bool wants[ARRAY_LEN(kinds)];
	uint64_t request_id;
	struct arena arena;
	struct buf body;
	struct json json; /* writes body, starting with the images */
	struct container_uses containers;
	struct strings volumes;
	struct kvs volumes_used;
	/* Directories of volumes that have no name in the list. Running
	 * containers use the first ones. */
	struct strings unlisted;
	uint32_t unlisted_used;
	LIST_OF(struct volume_fact) copies; /* the last ones of those */
	/* With the parameter "usage": what a prune of everything would free. */
	bool foresees;
	int64_t prunable_image_bytes;
	struct strings prunable_volumes;
	/* For a request to prune volumes, which has no containers. */
	struct volumes_pruned pruned;
	bool prunes;
	/* In the order of dirs_of(). Set to answer. */
	const int64_t *sizes;
};

/* Reads a comma-separated list of types; an empty one means all. Returns false
 * if a type is unknown. */
static bool
read_kinds(struct strings words, bool wants[ARRAY_LEN(kinds)])
{
	for (size_t k = 0; k < ARRAY_LEN(kinds); k++)
		wants[k] = words.count == 0;
	for (uint32_t i = 0; i < words.count; i++) {
		size_t k = 0;

		while (k < ARRAY_LEN(kinds) && !str_eq(kinds[k], words.v[i]))
			k++;
		if (k == ARRAY_LEN(kinds))
			return false;
		wants[k] = true;
	}
	return true;
}

/* Starts the list of a type. Returns false if the client did not ask for it. */
static bool
wants(const struct usage *u, enum kind kind, const char *key, struct json *w)
{
	json_key(w, key);
	if (!u->wants[kind])
		json_nil(w);
	return u->wants[kind];
}

static void
put_containers(struct usage *u, struct json *w)
{

	struct request r = {
		.op = OP_CONTAINER_LIST,
		.params.all = true,
		.sizes = dir_size_result(u->d, &u->containers, u->sizes,
					 &u->arena),
	};
	owned(buf_fini) struct buf rows = { 0 };

	if (!wants(u, CONTAINERS, "Containers", w))
		return;
	node_containers(u->d->node, &r, &rows);
	json_raw(w, buf_cstr(&rows));
}

static void
put_volumes(struct usage *u, struct json *w)
{
	if (!wants(u, VOLUMES, "Volumes", w))
		return;
	json_open(w, '[');
	for (uint32_t i = 0; i < u->volumes.count; i++) {
		const char *name = u->volumes.v[i];

		json_open(w, '{');
		json_put_str(w, "Name", name);
		json_put_str(w, "Driver", "local");
		json_put_str(w, "Scope", "local");
		json_put_open(w, "UsageData", '{');
		json_put_u64(w, "RefCount",
			     kvs_get(&u->volumes_used, name) != NULL);
		json_put_i64(w, "Size", u->sizes[u->containers.count + i]);
		json_close(w, '}');
		json_close(w, '}');
	}
	json_close(w, ']');
}

/* The volumes that tasks have to themselves, and the copies that are not live.
 */
static void
find_unlisted(struct usage *u)
{
	const char *root = u->d->options.root;
	struct arena *a = &u->arena;
	struct volume_report r;
	const char *dir = arena_printf(a, "%s/volumes", root);
	struct err ignored;

	for (int runs = 1; runs >= 0; runs--) {
		u->unlisted_used = u->unlisted.count;
		for (uint32_t i = 0; i < u->containers.count; i++) {
			const struct container_use *c = &u->containers.v[i];
			const char *path =
				arena_printf(a, "%s/containers/%s/volumes",
					     root, c->task_id);

			if ((c->pid != 0) == runs && fs_exists(path))
				*array_push(&u->unlisted, a) = path;
		}
	}
	(void)copies_list(dir, false, a, &r, &ignored);
	for (uint32_t i = 0; i < r.facts.count; i++) {
		if (r.facts.v[i].role == COPY_LIVE ||
		    r.facts.v[i].role == COPY_DELETED)
			continue;
		*array_push(&u->unlisted, a) =
			copies_path(dir, &r.facts.v[i], a);
		*array_push(&u->copies, a) = r.facts.v[i];
	}
}

static void
put_copies(struct usage *u, struct json *w)
{
	static const char *const roles[COPY_ROLES] = {
		[COPY_INCOMING] = "incoming", [COPY_FORMER] = "former",
		[COPY_STANDBY] = "standby",   [COPY_STILL] = "still",
		[COPY_POINT] = "point",
	};
	const int64_t *sizes = u->sizes + u->containers.count +
			       u->volumes.count + u->unlisted.count -
			       u->copies.count;

	if (node_id(u->d->node) == NULL || !u->wants[VOLUMES])
		return;
	json_put_str(w, "NodeID", node_id(u->d->node));
	json_put_open(w, "Copies", '[');
	for (uint32_t i = 0; i < u->copies.count; i++) {
		const struct volume_fact *f = &u->copies.v[i];

		json_open(w, '{');
		json_put_str(w, "Role", roles[f->role]);
		json_put_str(w, "ID", f->id);
		json_put_u64(w, "Epoch", f->epoch);
		json_put_str(w, "Job", str_or(f->move, ""));
		json_put_i64(w, "Size", sizes[i]);
		json_close(w, '}');
	}
	json_close(w, ']');
}

static void
put_prunable(struct usage *u, struct json *w)
{
	int64_t bytes = 0;

	if (!u->foresees)
		return;
	for (uint32_t i = 0; i < u->volumes.count; i++)
		if (strings_has(&u->prunable_volumes, u->volumes.v[i]) &&
		    u->sizes[u->containers.count + i] > 0)
			bytes += u->sizes[u->containers.count + i];
	json_put_open(w, "Prunable", '{');
	json_put_i64(w, "Images", u->prunable_image_bytes);
	json_put_i64(w, "Volumes", bytes);
	json_close(w, '}');
}

static void
put_unlisted(struct usage *u, struct json *w)
{
	const int64_t *sizes =
		u->sizes + u->containers.count + u->volumes.count;
	int64_t bytes = 0, used_bytes = 0;

	if (u->unlisted.count == 0)
		return;
	for (uint32_t i = 0; i < u->unlisted.count; i++) {
		bytes += sizes[i];
		used_bytes += i < u->unlisted_used ? sizes[i] : 0;
	}
	json_put_open(w, "UnlistedVolumes", '{');
	json_put_u64(w, "Count", u->unlisted.count);
	json_put_i64(w, "Size", bytes);
	json_put_u64(w, "RunningCount", u->unlisted_used);
	json_put_i64(w, "RunningSize", used_bytes);
	json_close(w, '}');
}

/* Docker has no such member, and counts logs nowhere. */
static void
put_logs(struct usage *u, struct json *w)
{
	uint64_t count = 0, running = 0, bytes = 0, running_bytes = 0;

	if (!u->wants[CONTAINERS])
		return;
	for (uint32_t i = 0; i < u->containers.count; i++) {
		const struct container_use *c = &u->containers.v[i];
		uint64_t size = log_files_size(u->d->options.root, c->task_id);

		count += size > 0;
		bytes += size;
		running += size > 0 && c->pid != 0;
		running_bytes += c->pid != 0 ? size : 0;
	}
	json_put_open(w, "Logs", '{');
	json_put_u64(w, "Count", count);
	json_put_u64(w, "Size", bytes);
	json_put_u64(w, "RunningCount", running);
	json_put_u64(w, "RunningSize", running_bytes);
	json_put_i64(w, "KeptSize",
		     u->sizes[u->containers.count + u->volumes.count +
			      u->unlisted.count]);
	json_close(w, '}');
}

static void
usage_free(struct usage *u)
{
	buf_fini(&u->body);
	arena_fini(&u->arena);
	mem_free(u);
}

static void
put_pruned(struct usage *u)
{
	struct json w = { .out = &u->body };
	int64_t sum = 0;

	json_open(&w, '{');
	strings_json_put(&w, "VolumesDeleted", &u->pruned.names);
	if (u->pruned.kept.count > 0) {
		strings_json_put(&w, "VolumesKept", &u->pruned.kept);
	}
	for (uint32_t i = 0; i < u->pruned.paths.count; i++)
		sum += u->sizes[i];
	json_put_i64(&w, "SpaceReclaimed", sum);
	json_close(&w, '}');
	volumes_sweep(u->d->options.root);
}

static void
put_usage(struct usage *u)
{
	put_containers(u, &u->json);
	put_volumes(u, &u->json);
	put_unlisted(u, &u->json);
	put_copies(u, &u->json);
	put_prunable(u, &u->json);
	put_logs(u, &u->json);
	if (wants(u, BUILD_CACHE, "BuildCache", &u->json)) {
		json_open(&u->json, '[');
		json_close(&u->json, ']');
	}
	json_close(&u->json, '}');
}

static void
on_measured(void *ctx, const int64_t *sizes)
{
	struct usage *u = ctx;

	u->sizes = sizes;
	if (u->prunes)
		put_pruned(u);
	else
		put_usage(u);
	buf_putc(&u->body, '\n');
	http_reply(u->d->http, u->request_id, 200, HTTP_JSON, u->body.p,
		   u->body.len);
	usage_free(u);
}

/* The directories of the containers, of the volumes that are shown or pruned,
 * and of the kept logs. */
static struct strings
dirs_of(struct usage *u)
{
	const struct strings *volumes = &u->volumes, *gone = &u->pruned.paths;
	struct strings ret = {
		arena_array(&u->arena,
			    u->containers.count + volumes->count +
				    u->unlisted.count + gone->count + 1u,
			    sizeof(char *)),
		0
	};

	for (uint32_t i = 0; i < u->containers.count; i++)
		ret.v[ret.count++] = dir_size_container(
			u->d->options.root, u->containers.v[i].task_id,
			&u->arena);
	for (uint32_t i = 0; i < volumes->count; i++)
		ret.v[ret.count++] =
			arena_printf(&u->arena, "%s/volumes/%s/_data",
				     u->d->options.root, volumes->v[i]);
	for (uint32_t i = 0; i < u->unlisted.count; i++)
		ret.v[ret.count++] = u->unlisted.v[i];
	for (uint32_t i = 0; i < gone->count; i++)
		ret.v[ret.count++] =
			arena_printf(&u->arena, "%s/_data", gone->v[i]);
	if (u->wants[CONTAINERS])
		ret.v[ret.count++] =
			arena_printf(&u->arena, "%s/logs", u->d->options.root);
	return ret;
}

static void
start(struct usage *u)
{
	struct strings dirs = dirs_of(u);

	dir_size_measure(u->d, &dirs, on_measured, u);
}

static struct strings
images_of(const struct container_uses *c, struct arena *a)
{
	struct strings ids = { arena_array(a, c->count + 1u, sizeof(char *)),
			       0 };

	for (uint32_t i = 0; i < c->count; i++)
		if (c->v[i].image_id != NULL)
			ids.v[ids.count++] = c->v[i].image_id;
	return ids;
}

static void
foresee_prune(struct usage *u, const struct strings *needed)
{
	struct arena *a = &u->arena;
	const struct volumes_host host = api_volumes_host(u->d, a);
	struct strings used = { 0 }, kept;

	node_images_used(u->d->node, a, &used);
	kept = images_ids(u->d->images, &used, a);
	for (uint32_t i = 0; i < needed->count; i++)
		strings_add(&kept, a, needed->v[i]);
	u->foresees = true;
	u->prunable_image_bytes = images_bytes_without(u->d->images, &kept);
	for (uint32_t i = 0; i < u->volumes.count; i++)
		if (volumes_prune_frees(&host, u->volumes.v[i], a))
			*array_push(&u->prunable_volumes, a) = u->volumes.v[i];
}

void
api_measure_disk(struct daemon *d, const struct request *r,
		 const struct strings *needed)
{
	const struct strings all = { 0 };
	const struct strings words = r->api_minor < 42 ? all : r->params.types;
	struct usage *u = mem_new(sizeof(*u));
	struct strings images;

	if (!read_kinds(words, u->wants)) {
		mem_free(u);
		api_refuse(d, r->id, 400,
			   "unknown object type: want image, container, "
			   "volume or build-cache");
		return;
	}
	u->d = d;
	u->request_id = r->id;
	u->json.out = &u->body;
	arena_init(&u->arena);
	node_container_uses(d->node, &u->arena, &u->containers);
	node_volumes_used(d->node, &u->arena, &u->volumes_used);
	if (u->wants[VOLUMES]) {
		u->volumes = volumes_names(d->options.root, &u->arena);
		find_unlisted(u);
	}
	if (r->params.usage)
		foresee_prune(u, needed);
	images = images_of(&u->containers, &u->arena);
	json_open(&u->json, '{');
	if (u->wants[IMAGES])
		images_put_usage(d->images, &images, &u->arena, &u->json);
	else
		(void)wants(u, IMAGES, "Images", &u->json);
	start(u);
}

void
api_prune_volumes(struct daemon *d, const struct request *r)
{
	struct usage *u = mem_new(sizeof(*u));
	struct volumes_host host;
	struct err e;
	int code;

	u->d = d;
	u->request_id = r->id;
	u->prunes = true;
	arena_init(&u->arena);
	host = api_volumes_host(d, &u->arena);
	code = volumes_prune(&host, r, &u->arena, &u->pruned, &e);
	if (code < 0) {
		usage_free(u);
		api_refuse(d, r->id, code == -EINVAL ? 400 : 500, "%s", e.msg);
		return;
	}
	start(u);
}
