/* image.c - pins the image of a service; see image.h. */
#include "net/cli/service/image.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/objects.h"
#include "net/cli/image/credentials.h"
#include "net/cli/service/release.h"
#include "core/protocol/stack.h"
#include "core/model/image/load.h"
#include "core/model/image/pin.h"

/* Reads the platforms for the scheduler's filter. */
static void
read_platforms(const json_t *list, struct task_spec *t, struct arena *a)
{
	size_t count = json_array_size(list);
	struct platform *v = arena_array(a, count, sizeof(*v));
	uint32_t kept = 0;

	for (size_t i = 0; i < count; i++) {
		json_t *row = json_array_get(list, i);
		const char *arch =
			json_string_value(json_object_get(row, "architecture"));
		const char *os = json_string_value(json_object_get(row, "os"));

		if (str_empty(arch) || str_eq(arch, "unknown"))
			continue;
		v[kept++] = (struct platform){
			str_eq(arch, "arm") ? "" : arena_strdup(a, arch),
			arena_strdup(a, os),
		};
	}
	if (kept == 0)
		return;
	if (t->placement == NULL)
		t->placement = arena_alloc(a, sizeof(*t->placement));
	t->placement->platforms.v = v;
	t->placement->platforms.count = kept;
}

/* Asks the daemon, with the user's login, what the registry says. */
static int
api_registry_query(struct cli *cli, const struct image_ref *ref,
		   const struct image_question *q, json_t **ret, struct err *e)
{
	struct http_exchange x = {
		.method = "GET",
		.path = cli_path(
			cli,
			arena_printf(
				&cli->arena, "/distribution/%s/json",
				image_ref_familiar(ref, &cli->arena, true)),
			&(struct params){
				.service = str_or(q->spec->name, "-"),
				.stack = kvs_get(&q->spec->labels, STACK_LABEL),
				.expected = q->expected,
				.needs_current =
					q->needs_registry && ref->digest == NULL
						? YES
						: UNSET,
			}),
		.registry_auth = q->is_anonymous ? NULL
						 : credentials_for(ref->domain,
								   &cli->arena),
	};
	struct buf body = { 0 };
	int r = cli_exchange(cli, &x, &body, e);

	if (r == 0)
		*ret = json_loadb(buf_cstr(&body), body.len, 0, NULL);
	buf_fini(&body);
	return r;
}

int
image_pin(struct cli *cli, struct image_question *q, struct err *e)
{
	struct task_spec *t = &q->spec->task;
	struct image_ref ref = { 0 };
	const char *digest;
	json_t *root = NULL;
	int r = image_ref_parse(str_or(t->container->image, ""), &cli->arena,
				&ref, e);

	if (r == 0)
		r = api_registry_query(cli, &ref, q, &root, e);
	if (r < 0 && ref.digest == NULL)
		q->error = arena_strdup(&cli->arena, image_pin_error(e));
	if (r < 0)
		return r;
	digest = json_string_value(
		json_object_get(json_object_get(root, "Descriptor"), "digest"));
	if (!str_empty(digest) && ref.digest == NULL) {
		ref.digest = arena_strdup(&cli->arena, digest);
		t->container->image =
			image_ref_familiar(&ref, &cli->arena, true);
	}
	read_platforms(json_object_get(root, "Platforms"), t, &cli->arena);
	q->is_expected =
		q->expected != NULL && str_eq(digest, q->expected) &&
		json_array_size(json_object_get(root, "Platforms")) == 0;
	q->is_recorded = json_is_true(json_object_get(root, "Recorded"));
	json_decref(root);
	return 0;
}

const char *
image_pin_error(const struct err *e)
{
	const char *prefix = "Error response from daemon: ";

	return e->msg + (str_starts(e->msg, prefix) ? strlen(prefix) : 0);
}

static void
resolve(struct cli *cli, struct image_question *q)
{
	const struct task_spec *t = &q->spec->task;
	const char *image = t->container->image;
	struct image_ref ref;
	struct err e;
	int r;

	if (str_empty(image) ||
	    image_ref_parse(image, &cli->arena, &ref, &e) < 0)
		return; /* the following request reports the error */
	r = image_pin(cli, q, &e);
	if (r < 0 && r != -ECONNREFUSED)
		fprintf(cli->err, IMAGE_NOT_PINNED,
			cli_clean(&cli->arena, image),
			cli_clean(&cli->arena, image_pin_error(&e)));
}

/* The service keeps its version if the registry does not answer. */
static void
resolve_again(struct cli *cli, struct image_question *q)
{
	struct task_spec *t = &q->spec->task;
	const char *was = str_or(t->container->image, "");
	struct image_ref ref;
	struct err e;
	int r;

	if (image_ref_parse(was, &cli->arena, &ref, &e) < 0 || ref.tag == NULL)
		return;
	t->container->image = image_ref_familiar(&ref, &cli->arena, false);
	r = image_pin(cli, q, &e);
	if (r < 0 && r != -ECONNREFUSED)
		fprintf(cli->err,
			"Could not check for a newer version of the image %s, "
			"so the service keeps its current one: %s\n",
			cli_clean(&cli->arena, t->container->image),
			cli_clean(&cli->arena, image_pin_error(&e)));
	if (r < 0)
		t->container->image = was;
}

/* Returns whether the spec has a digest that was found for its tag, not one
 * that a user wrote. */
static bool
follows_tag(const struct service_spec *s)
{
	const char *at = strchr(spec_image(s), '@');

	return at != NULL && !spec_names_digest(s, at + 1);
}

static void
note_digest(struct service_spec *s, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;

	if (image_ref_parse(str_or(s->task.container->image, ""), a, &ref,
			    &ignored) == 0)
		s->labels = kvs_with(&s->labels, a, LABEL_IMAGE_DIGEST,
				     ref.tag != NULL ? ref.digest : NULL);
}

int
resolve_check(const char *value, struct err *e)
{
	if (str_eq(value, "always") || str_eq(value, "changed") ||
	    str_eq(value, "never"))
		return 0;
	return err_set(e, -EINVAL, "want always, changed or never");
}

const char *
service_image_resolve(struct cli *cli, const struct parsed *p, bool changed,
		      struct service_spec *s)
{
	const char *when = flag_str(p, "resolve-image");
	struct image_question q = { s, .needs_registry =
					       str_eq(p->command->path,
						      "service update") };

	if (changed)
		note_digest(s, &cli->arena);
	if (flag_bool(p, "no-resolve-image") || str_eq(when, "never"))
		return NULL;
	if (changed)
		resolve(cli, &q);
	else if (str_eq(when, "always") ||
		 (flag_bool(p, "force") && follows_tag(s)))
		resolve_again(cli, &q);
	return changed || str_eq(when, "always") ? q.error : NULL;
}

int
service_send(struct cli *cli, const struct parsed *p, const char *path,
	     const struct service_spec *spec, struct buf *ret_body,
	     struct err *e)
{
	struct http_exchange x = {
		.method = "POST",
		.path = path,
		.content_type = "application/json",
	};
	struct buf body = { 0 };
	struct image_ref ref;
	struct err ignored;
	int r = release_check(cli, &service_spec_type, spec, e);

	if (r < 0)
		return r;
	if (flag_bool(p, "with-registry-auth") &&
	    image_ref_parse(str_or(spec->task.container->image, ""),
			    &cli->arena, &ref, &ignored) == 0)
		x.registry_auth = credentials_for(ref.domain, &cli->arena);
	model_json_write(&service_spec_type, spec, &body);
	x.body = buf_cstr(&body);
	x.len = body.len;
	r = cli_exchange(cli, &x, ret_body, e);
	buf_fini(&body);
	return r;
}
