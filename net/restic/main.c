/* main.c - swarm backup-job: the program of a system task that runs restic. It
 * needs nothing of the image but restic. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/reason/reason.h"
#include "core/protocol/system_task.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

#define VERSION_MIN 14
#define PIECE_MAX 180 /* a task's status has 200 bytes of a line */

static int
write_file(const struct kv *file, struct arena *a, struct err *e)
{
	const char *path = arena_printf(a, BACKUP_HOME "/%s", file->key);
	int r = fs_mkdirs(
		arena_strndup(a, path, (size_t)(strrchr(path, '/') - path)),
		0700, e);

	return r < 0 ? r
		     : fs_write(path, file->value, strlen(file->value), 0600,
				e);
}

static int
set_all(const struct kv *v, size_t count, struct err *e)
{
	for (size_t i = 0; i < count; i++)
		if (setenv(v[i].key, str_or(v[i].value, ""), 1) < 0)
			return err_set(e, -errno, "cannot set a variable: %s",
				       strerror(errno));
	return 0;
}

static int
make_environment(struct restic *r, struct err *e)
{
	const struct kv own[] = { { "HOME", BACKUP_HOME },
				  { "RESTIC_CACHE_DIR", BACKUP_CACHE },
				  { "RESTIC_PROGRESS_FPS", "1" } };
	struct backup_credentials *c = &r->credentials;
	int code = backup_credentials_read(str_or(r->order.credentials, ""),
					   &r->arena, c, e);

	for (uint32_t i = 0; code == 0 && i < c->files.count; i++)
		code = write_file(&c->files.v[i], &r->arena, e);
	if (code == 0)
		code = set_all(c->variables.v, c->variables.count, e);
	if (code == 0)
		code = set_all(own, ARRAY_LEN(own), e);
	return code < 0 ? code : fs_mkdirs("/tmp", 0700, e);
}

/* The container is empty. The links give it the host's programs, with their
 * libraries, the certificates for HTTPS, and the users for ssh. */
static int
link_host(struct restic *r, struct err *e)
{
	static const char *const paths[] = {
		"/bin",	       "/lib",	   "/lib64",   "/usr",
		"/etc/passwd", "/etc/pki", "/etc/ssl", "/etc/ca-certificates",
	};

	for (size_t i = 0; i < ARRAY_LEN(paths); i++)
		if (symlink(arena_printf(&r->arena, BACKUP_HOST "%s", paths[i]),
			    paths[i]) < 0 &&
		    errno != EEXIST)
			return err_set(e, -errno, "cannot link %s: %s",
				       paths[i], strerror(errno));
	return 0;
}

static int
check_version(struct restic *r, struct err *e)
{
	const struct restic_call version = { "starting",
					     .args = { "version" } };
	const int code = restic_run(r, &version, e);

	if (code == 0 && r->said.version >= VERSION_MIN)
		return 0;
	if (!str_empty(r->order.image_error))
		return err_set(e, -ENOENT,
			       "install restic 0.%d or later on this host, or "
			       "load an image that contains it, because the "
			       "image for backups is unavailable: %s",
			       VERSION_MIN, r->order.image_error);
	return code < 0 ? code
			: err_set(e, -ENOTSUP,
				  "the image for backups needs restic 0.%d or "
				  "later: choose another with \"swarm update "
				  "--backup-image\"",
				  VERSION_MIN);
}

static int
prepare(struct restic *r, struct err *e)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	int code = fs_read(SYSTEM_ORDER, FS_FILE_MAX, &packed, e);

	if (code == 0)
		code = model_unpack(&backup_order_type, packed.p, packed.len,
				    &r->arena, &r->order, e);
	if (code == 0)
		code = make_environment(r, e);
	if (code == 0 && !str_empty(r->order.image_error))
		code = link_host(r, e);
	if (code == 0)
		code = check_version(r, e);
	r->version = r->said.version;
	r->facts.version = arena_strdup(&r->arena, r->said.version_text);
	return code;
}

/* The leader gets only short lines, and joins them. */
static void
print_in_pieces(const char *prefix, const char *text)
{
	while (*text != '\0') {
		size_t len = max_u64(
			str_utf8_whole(text, strnlen(text, PIECE_MAX)), 1);

		printf("%s%.*s\n", prefix, (int)len, text);
		text += len;
	}
}

static void
print_outcome(const struct restic *r)
{
	owned(buf_fini) struct buf facts = { 0 };
	char when[TIME_TEXT_MAX];

	model_json_write(&backup_facts_type, &r->facts, &facts);
	print_in_pieces(BACKUP_SAYS_FACTS, buf_cstr(&facts));
	time_format(r->data_at, when);
	if (r->data_at != 0)
		printf(BACKUP_SAYS_DONE "%s %s\n", when, r->result);
}

int
restic_main(int argc, char **argv)
{
	struct restic r = { .catalog.order = &r.order };
	struct err e;
	int code;

	(void)argc, (void)argv;
	setlinebuf(stdout);
	code = prepare(&r, &e);
	if (code == 0 && r.order.verb == BACKUP_SAVE)
		code = restic_save(&r, &e);
	else if (code == 0 && r.order.verb == BACKUP_RESTORE)
		code = restic_restore(&r, &e);
	else if (code == 0 &&
		 (r.order.options.browses || r.order.options.fetches))
		code = restic_browse(&r, &e);
	else if (code == 0 && r.order.verifies)
		code = restic_verify(&r, &e);
	else if (code == 0)
		code = restic_list(&r, &e);
	if (code < 0)
		r.facts.reason = reason_code((enum reason)e.reason);
	print_outcome(&r);
	if (code < 0)
		print_in_pieces(BACKUP_SAYS_ERROR, e.msg);
	restic_output_fini(&r.said);
	arena_wipe(&r.arena);
	return code < 0;
}
