/* image_upload.c - requests to load, import and pull images. */
#include <errno.h>
#include <string.h>

#include "core/api/rights/rights.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/pull_auth.h"
#include "core/model/naming.h"
#include "core/model/team/audit.h"
#include "core/model/team/user.h"
#include "core/protocol/image_change.h"
#include "exec/os/clock.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/image_load.h"
#include "net/daemon/api/image_record.h"
#include "exec/image/image.h"
#include "exec/host/host.h"
#include "core/model/disk_space.h"
#include "core/state/state.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"

#define IMPORTED "Imported from -" /* Docker's wording */
#define NAMES_MAX 1024		   /* of one archive, that are recorded */

struct upload {
	struct pending request;
	struct image_load *load;
	struct image_recording *record;
	struct strings names; /* in its arena: the tags that change */
	uint64_t bytes_before, bytes_max;
	bool is_restored; /* from a backup, so it is no new version */
	bool is_pull, is_refused;
	bool begun;    /* a line was sent, so the status cannot change */
	bool answered; /* with a status */
};

/* ---- the answer ---------------------------------------------------------- */

static void
on_report(void *ctx, const struct image_report *r)
{
	struct upload *u = ctx;

	if (r->news == NEWS_LOADED || r->news == NEWS_IMPORTED) {
		const char *name = str_or(r->text, str_or(r->id, ""));

		api_audit_name(u->record->audit, name);
		if (!u->is_restored && u->names.count < NAMES_MAX)
			strings_add(&u->names, &u->record->arena, name);
	}
	if (u->answered)
		return;
	u->answered = !u->begun && r->news == NEWS_FAILED && r->status != 0;
	u->is_refused = u->answered;
	u->begun = true;
	if (u->answered)
		api_refuse(u->request.d, u->request.id,
			   r->status == 404 ? 404 : 500, "%s",
			   str_or(r->text, ""));
	else
		api_progress(u->request.d, u->request.id, r);
}

static void
on_room(void *ctx)
{
	struct upload *u = ctx;

	http_body_resume(u->request.d->http, u->request.id);
}

static void
record_names(struct upload *u)
{
	const uint64_t bytes = images_bytes(u->request.d->images);
	struct load_change *c = &u->record->change;

	for (uint32_t i = 0; i < u->names.count; i++)
		image_record_name(u->record, u->names.v[i]);
	for (uint32_t i = 0; i < c->loaded.count && bytes > u->bytes_before;
	     i++)
		c->loaded.v[i].added_bytes =
			(bytes - u->bytes_before) / c->loaded.count;
	/* A pull may get another node's copy of a load. */
	if (u->is_pull)
		c->loaded.count = 0;
	image_record_end(u->record);
}

static void
on_ended(void *ctx, bool loaded)
{
	struct upload *u = ctx;

	pending_remove(&u->request);
	if (loaded) {
		record_names(u);
	} else {
		api_audit_end(u->request.d, u->record->audit,
			      u->is_refused ? 0 : AUDIT_FAILED);
		image_record_free(u->record);
		if (!u->answered)
			http_stream_end(u->request.d->http, u->request.id);
	}
	mem_free(u);
}

static bool
on_body(struct pending *p, const void *piece, size_t len)
{
	return image_load_put(container_of(p, struct upload, request)->load,
			      piece, len);
}

static void
on_gone(struct pending *p)
{
	struct upload *u = container_of(p, struct upload, request);

	u->answered = true;
	image_load_cancel(u->load);
}

static const struct pending_ops ops = { .body = on_body, .gone = on_gone };

static void
start(struct daemon *d, const struct request *r,
      struct image_load_config *config)
{
	const char *name = config->order.import != NULL ? config->order.name
							: config->pull.image;
	struct upload *u = mem_new(sizeof(*u));
	struct err e;

	config->report = on_report;
	config->has_room = on_room;
	config->ended = on_ended;
	config->ctx = u;
	if (image_load_start(d, config, &u->load, &e) == 0) {
		u->record = image_record_begin(d, r);
		u->record->audit = api_audit_begin(r);
		u->bytes_before = images_bytes(d->images);
		u->bytes_max = config->order.bytes_max;
		u->is_pull = config->order.pulls;
		u->is_restored = config->order.restores;
		if (!str_empty(name) && strchr(name, '@') == NULL)
			strings_add(&u->names, &u->record->arena, name);
		pending_add(d, &u->request, r->id, &ops);
		return;
	}
	api_refuse(d, r->id, 500, "%s", e.msg);
	mem_free(u);
}

/* ---- archives ------------------------------------------------------------ */

/* Docker's client names the platform as os/architecture. */
static bool
platform_is_here(const char *platform)
{
	const char *slash = platform != NULL ? strrchr(platform, '/') : NULL;

	return platform == NULL || str_eq(platform, "linux") ||
	       str_eq(slash != NULL ? slash + 1 : platform, oci_architecture());
}

static int
apply_changes(const struct strings *lines, struct arena *a,
	      struct oci_config *c, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < lines->count; i++)
		r = image_change(lines->v[i], a, c, e);
	return r;
}

static int
check_source(const struct request *r, struct err *e)
{
	const char *from = r->params.from_src;
	const char *platform = r->params.platform;

	if (!str_eq(from, "-"))
		return err_set(e, -EINVAL,
			       "importing from %.200s is not supported: "
			       "download it, and import the file",
			       from);
	if (!platform_is_here(platform))
		return err_set(e, -EINVAL,
			       "images for %.40s cannot be imported: this host "
			       "is linux/%s",
			       platform, oci_architecture());
	return 0;
}

static int
import_order(const struct request *r, struct arena *a, struct load_order *ret,
	     struct err *e)
{
	const char *repo = str_or(r->params.repo, "");
	const char *tag = r->params.tag;
	struct oci_image image = { .architecture = oci_architecture(),
				   .os = "linux",
				   .comment =
					   str_or(r->params.message, IMPORTED),
				   .created = clock_wall_ns() };
	owned(buf_fini) struct buf text = { 0 };
	struct image_ref ref;
	int code = check_source(r, e);

	ret->name = tag == NULL ? repo : arena_printf(a, "%s:%s", repo, tag);
	if (code == 0 && *repo != '\0')
		code = image_ref_parse(ret->name, a, &ref, e);
	if (code == 0)
		code = apply_changes(&r->params.changes, a, &image.config, e);
	if (code < 0)
		return code;
	model_json_write(&oci_image_type, &image, &text);
	ret->import = arena_strndup(a, text.p, text.len);
	return 0;
}

/* A deployer is charged for the uploads that it has not deployed, and for those
 * in progress. user_id is NULL for an admin. */
static void
limit_load(struct daemon *d, const char *user_id, struct load_order *o)
{
	struct disk_space disk;
	uint64_t held = 0;

	state_each (struct load_record, l, node_state(d->node), OBJECT_LOAD)
		if (user_id != NULL && str_eq(l->user_id, user_id) &&
		    !l->was_used && l->dropped_at == 0)
			held += l->added_bytes;
	list_each_of (struct pending, p, &d->pending) {
		const struct upload *u =
			container_of(p, struct upload, request);

		if (p->ops == &ops &&
		    str_eq(u->record->change.user_id, user_id))
			held += u->bytes_max;
	}
	if (!host_disk_space(images_path(d->images), &disk))
		return;
	disk = disk_share(&disk, held);
	o->bytes_max = max_u64(disk.free_bytes, 1);
	o->files_max = disk.free_inodes;
}

void
api_image_upload(struct daemon *d, const struct request *r)
{
	struct image_load_config c = {
		.order = { .name = str_or(r->params.name, ""),
			   .quiet = r->params.quiet,
			   .restores = r->user_id == NULL && r->params.restored,
			   .user = r->role == USER_DEPLOYER ? r->login : NULL },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	if (r->role == USER_DEPLOYER)
		limit_load(d, r->user_id, &c.order);
	else if (str_starts(c.order.name, FILES_REPOSITORY) &&
		 node_state(d->node) != NULL)
		limit_load(d, NULL, &c.order);
	if (r->op == OP_IMAGE_IMPORT && import_order(r, &a, &c.order, &e) < 0)
		api_refuse(d, r->id, 400, "%s", e.msg);
	else
		start(d, r, &c);
}

/* ---- pulls --------------------------------------------------------------- */

/* A pipeline has no login, so that of a service with this image stands in. */
static const char *
login_for(struct daemon *d, const struct request *r, const char *image,
	  struct arena *a)
{
	const struct state *state = node_state(d->node);
	struct registry_auth sent;

	if (r->role != USER_DEPLOYER ||
	    (registry_auth_read(r->registry_auth, a, &sent) &&
	     registry_auth_has_login(&sent)))
		return node_registry_auth(d->node, image, r->registry_auth, a);
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (!str_empty(s->registry_auth) && rights_see(state, r, s) &&
		    str_eq(image_full_tag(spec_image(&s->spec), a),
			   image_full_tag(image, a)))
			return pull_auth_for(
				state, image,
				registry_auth_bind(s->registry_auth, image, a),
				a);
	return pull_auth_for(state, image, NULL, a);
}

void
api_image_pull(struct daemon *d, const struct request *r)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *platform = r->params.platform;
	struct image_load_config c = {
		.order = { .pulls = true },
		.pull = { .image = rights_pulled_image(r, &a) },
	};
	struct image_ref ref;
	struct err e;

	c.pull.auth = login_for(d, r, c.pull.image, &a);
	if (r->role == USER_DEPLOYER)
		limit_load(d, r->user_id, &c.order);
	if (r->params.from_image == NULL)
		api_refuse(d, r->id, 400,
			   "no image was given: want fromImage, or fromSrc");
	else if (!platform_is_here(platform))
		api_refuse(d, r->id, 400,
			   "images for %.40s cannot be pulled: this host is "
			   "linux/%s",
			   platform, oci_architecture());
	else if (image_ref_parse(c.pull.image, &a, &ref, &e) < 0)
		api_refuse(d, r->id, 400, "%s", e.msg);
	else
		start(d, r, &c);
}
