/*
 * runner_prepare.c - writes the order for a task's shim, and starts a few shims
 * at a time.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "exec/image/image.h"
#include "exec/mount/secret_files.h"
#include "exec/oci/order.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "exec/runner/prepare.h"
#include "exec/runner/refresh.h"
#include "exec/runner/runner_impl.h"
#include "core/base/check.h"
#include "core/model/net_item.h"

static void
begin(struct runner_task *t)
{
	struct err e;

	t->holds_turn = true;
	t->r->preparing++;
	if (runner_spawn_shim(t, &e) == 0)
		return;
	runner_turn_done(t);
	t->reported = SHIM_FAILED;
	report_failed(t->r, t->id, e.msg);
}

/* starts to prepare waiting tasks */
void
runner_begin_next(struct runner *r)
{
	while (r->preparing < r->preparing_max && !list_empty(&r->waiting) &&
	       runner_has_files(r)) {
		struct runner_task *t = container_of(r->waiting.next,
						     struct runner_task, queue);

		list_remove(&t->queue);
		begin(t);
	}
}

void
runner_turn_done(struct runner_task *t)
{
	if (!t->holds_turn)
		return;
	t->holds_turn = false;
	check(t->r->preparing > 0);
	t->r->preparing--;
	if (!t->r->closed)
		runner_begin_next(t->r);
}

static void
image_to_order(const struct image_config *im, struct order_image *o)
{
	*o = (struct order_image){
		.id = im->id,
		.repo_digest = im->repo_digest,
		.created = im->created,
		.reference = im->reference,
		.layers = im->layers,
		.entrypoint = im->entrypoint,
		.cmd = im->cmd,
		.env = im->env,
		.user = im->user,
		.working_dir = im->working_dir,
		.stop_signal = im->stop_signal,
		.volumes = im->volumes,
		.healthcheck = im->healthcheck,
		.labels = im->labels,
		.exposed_ports = im->exposed_ports,
	};
}

/* Returns "host", "none", or "" for the egress bridge. In case of doubt,
 * "none". */
static const char *
network_of(const struct runner_order *o)
{
	const struct task_spec *s = &o->task->spec;

	if (!str_empty(o->network))
		return o->network;
	if (!str_empty(o->address))
		return "";
	if (s->networks.count > 0 && str_eq(s->networks.v[0].target, "host"))
		return "host";
	return "none";
}

static int
add_files(struct images *im, struct arena *a, struct order *to, struct err *e)
{
	const struct strings all = secret_data_images(to->spec.container, a);
	struct image_config image;

	for (uint32_t i = 0; i < all.count; i++) {
		const int r = images_find(im, all.v[i], a, &image, e);

		if (r < 0)
			return r;
		images_touch(im, image.id);
		*array_push(&to->files, a) =
			(struct order_image){ .reference = all.v[i],
					      .layers = image.layers };
	}
	return 0;
}

/* A layer fits only the image that it was written on. After a restart of the
 * daemon, the task may have its layer already. */
static int
take_layer(const struct runner_task *t, const struct kvs *earlier,
	   const char *image_id, struct arena *a, struct err *e)
{
	const char *all = arena_printf(a, "%s/containers", t->r->c.root);
	const char *own = arena_printf(a, "%s/%s", all, t->id);
	const char *to = arena_printf(a, "%s/upper", own);

	for (uint32_t i = 0; i < earlier->count && !fs_exists(to); i++) {
		const struct kv *x = &earlier->v[i];
		const char *from = arena_printf(a, "%s/%s/upper", all, x->key);
		int r;

		if (!id_valid(x->key) || !fs_exists(from) ||
		    !str_eq(str_or(x->value, image_id), image_id))
			continue;
		r = fs_mkdirs(own, 0700, e);
		if (r < 0)
			return r;
		if (rename(from, to) < 0)
			return err_set(e, -errno,
				       "cannot take over the files of task %s: "
				       "%s",
				       x->key, strerror(errno));
	}
	return 0;
}

static int
write_order(struct runner_task *t, const struct runner_order *o,
	    struct arena *a, struct err *e)
{
	const struct runner_config *c = &t->r->c;
	struct image_config image = { 0 };
	struct order out = {
		.task_id = t->id,
		.container_id = o->container_id,
		.name = o->name,
		.hostname = o->hostname,
		.network = network_of(o),
		.bridge = c->bridge,
		.address = o->address,
		.gateway = o->gateway,
		.device = o->egress_device,
		.internal = o->internal,
		.overlay_address = o->overlay_address,
		.nameserver = o->nameserver,
		.owner_id = o->owner_id,
		.owner_pid = o->owner_pid,
		.owner_born = o->owner_born,
		.root = c->root,
		.run = c->run,
		.runtime = c->runtime,
		.self = spawn_static_self(c->self),
		.cgroup_parent = t->r->cgroup_parent,
		.labels = o->labels,
		.spec = o->task->spec,
		.log_driver = o->task->log_driver,
		.names = o->names,
		.keeps_volumes = o->task->standalone != NULL,
		.keeps_unnamed = o->task->keeps_unnamed,
		.is_socket_writer = o->is_socket_writer,
		.holds = o->task->holds,
		.system = o->task->system,
		.policy = c->policy,
		.cdi_folders = c->cdi_folders,
	};
	int r;

	if (o->task->spec.container == NULL)
		return err_set(e, -EINVAL, "the task has no container");
	r = images_find(c->images, str_or(o->task->spec.container->image, ""),
			a, &image, e);
	if (r < 0)
		return r;
	images_touch(c->images, image.id);
	image_to_order(&image, &out.image);
	r = add_files(c->images, a, &out, e)
		    ?: take_layer(t, &o->earlier, image.id, a, e);
	return r ?: order_write(arena_printf(a, "%s/order", t->dir), &out, e);
}

static bool
has_image(struct runner *r, const char *name, struct arena *a)
{
	struct image_config image;
	struct err ignored;

	return images_find(r->c.images, name, a, &image, &ignored) != -ENOENT;
}

/* Returns false if the host has all that the container needs. */
static bool
report_missing(struct runner *r, const struct runner_order *o)
{
	struct runner_report report = { .event = RUNNER_MISSING,
					.task_id = o->task_id };
	const struct container_spec *c = o->task->spec.container;
	owned(arena_fini) struct arena a = { 0 };
	struct strings used = { 0 }, files;

	if (c == NULL)
		return false;
	secret_data_list(c, &a, &used);
	for (uint32_t i = 0; i < used.count; i++)
		if (!secret_files_has(r->c.run, used.v[i]))
			strings_add(&report.contents, &a, used.v[i]);
	files = secret_data_images(c, &a);
	for (uint32_t i = 0; i < files.count && report.contents.count == 0; i++)
		if (!has_image(r, files.v[i], &a))
			strings_add(&report.files, &a, files.v[i]);
	report.has_image = report.contents.count == 0 &&
			   (o->verb == RUNNER_REFRESH ||
			    has_image(r, str_or(c->image, ""), &a));
	if (report.has_image && report.files.count == 0)
		return false;
	report_later(r, &report);
	return true;
}

static void
note_routed_ports(struct runner_task *t, const struct task *of)
{
	const struct route_specs all = routes_of(of->endpoint);

	if (!endpoint_routes_to_host(of->endpoint, &of->spec))
		return;
	for (uint32_t i = 0; i < all.count && i < ROUTE_PORTS_MAX; i++)
		t->routed[i] = (uint16_t)all.v[i].port;
}

void
runner_prepare(struct runner *r, const struct runner_order *o)
{
	struct runner_task *t;
	struct arena a;
	struct err e;
	int err;

	if (!id_valid(o->task_id) || o->task == NULL) {
		report_failed(r, o->task_id, "the order has no valid task");
		return;
	}
	if (runner_task_find(r, o->task_id) != NULL) {
		report_failed(r, o->task_id, "the task was prepared before");
		return;
	}
	if (report_missing(r, o))
		return;
	t = runner_task_new(r, o->task_id);
	note_routed_ports(t, o->task);
	arena_init(&a);
	err = fs_mkdirs(t->dir, 0700, &e);
	if (err == 0)
		err = write_order(t, o, &a, &e);
	arena_fini(&a);
	if (err < 0) {
		t->reported = SHIM_FAILED;
		report_failed(r, t->id, e.msg);
		return;
	}
	list_append(&r->waiting, &t->queue);
	runner_begin_next(r);
}

/* The rest of the order has the task's templates expanded, and stays. */
static int
write_next_order(struct runner_task *t, const struct container_spec *next,
		 struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *images = kvs_get(&next->labels, LABEL_FILES);
	struct container_spec *c;
	struct order o;
	int r = order_read(arena_printf(&a, "%s/order", t->dir), &a, &o, e);

	if (r < 0)
		return r;
	c = o.spec.container;
	c->secrets = next->secrets;
	if (images != NULL)
		c->labels = kvs_with(&c->labels, &a, LABEL_FILES, images);
	o.files = (__typeof__(o.files)){ 0 };
	return add_files(t->r->c.images, &a, &o, e)
		       ?: order_write(arena_printf(&a, "%s/" REFRESH_ORDER_FILE,
						   t->dir),
				      &o, e);
}

void
runner_refresh(struct runner_task *t, const struct runner_order *o)
{
	struct err e;

	if (report_missing(t->r, o) ||
	    (write_next_order(t, o->task->spec.container, &e)
		     ?: runner_spawn_refresher(t, &e)) == 0)
		return;
	report_later(t->r, &(struct runner_report){ .event = RUNNER_REFRESHED,
						    .task_id = t->id,
						    .err = e.msg });
}
