/* restic.c - the system task that runs restic for a job, and its result. */
#include <string.h>

#include "core/api/impact/impact.h"
#include "core/backup/backups_impl.h"
#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/text.h"
#include "core/base/time_text.h"
#include "core/manager/system/images.h"
#include "core/manager/system/system.h"
#include "core/model/host/policy.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/protocol/backup/order.h"

#define NO_RESULT                                                              \
	"its task could not log the result: check whether the node's disk is " \
	"full"
#define CPU_SHARES 256 /* a quarter of the usual weight */
#define MEMORY_MIN (INT64_C(512) << 20)
#define OOM_SCORE 500 /* the kernel kills it before a service */

const char *
restic_credentials(const struct state *s, const struct backup_target *t,
		   struct arena *a)
{
	const struct content_owner *o;
	const struct content *c;
	struct err ignored;
	char *text;

	if (str_empty(t->secret))
		return str_or(t->credentials, "");
	o = state_named(s, OBJECT_SECRET, t->secret);
	c = o != NULL ? state_get(s, OBJECT_CONTENT, o->content) : NULL;
	if (c == NULL)
		return NULL;
	if (c->data.len == 0)
		return "";
	/* A password may have bytes that are not UTF-8. */
	return text_decode(t->secret, (const char *)c->data.p, c->data.len, a,
			   &text, &ignored) == 0
		       ? text
		       : arena_strndup(a, (const char *)c->data.p, c->data.len);
}

/* ---- the order ----------------------------------------------------------- */

static const char *
location(const char *target, const char *name, struct arena *a)
{
	const char *between = "/";

	if (!backup_is_remote(target))
		target = BACKUP_DIRECTORY;
	if (str_ends(target, "/") || str_ends(target, ":"))
		between = "";
	else if (str_starts(target, "b2:") && strchr(target + 3, ':') == NULL)
		between = ":";
	return arena_printf(a, "%s%s%s", target, between, name);
}

/* An image is kept longer than the last state backup that refers to it, which
 * is kept for 6 months. */
static struct strings
retention(struct job_turn *t, const char *tag)
{
	struct strings flags = { 0 };
	struct err ignored;

	if (t->j->of.kind == BACKUP_OF_IMAGE)
		*array_add(&flags, t->a) = BACKUP_KEEP_IMAGES;
	else if (backup_keep_read(t->j->policy.keep, t->a, &flags, &ignored) ==
			 0 &&
		 flags.count > 0)
		*array_add(&flags, t->a) = arena_printf(t->a, "--tag=%s", tag);
	return flags;
}

/* Retention applies to the backups with one tag. A repository that has vanished
 * is an error: its disk may not be mounted. */
static void
describe_save(struct job_turn *t, struct backup_order *o)
{
	const struct backup_target *target = jobs_target(t);
	const struct backup_series *s = series_get(t->v, &t->j->of);
	const struct stack_entry *last = NULL;

	if (o->tag == NULL)
		o->tag = arena_printf(
			t->a, "since-%lld%s",
			s != NULL ? (long long)(s->began_at / NS_PER_MS) : 0,
			t->j->is_by_hand ? "-by-hand" : "");
	if (s != NULL && !str_empty(s->usage.stack))
		last = impact_last_entry(t->v->state, s->usage.stack);
	o->revision = last != NULL ? last->number : 0;
	o->may_create = series_is_new_to_target(t->v->state, s);
	if (!target->no_prune)
		o->forget = retention(t, o->tag);
}

/* A folder that is a symbolic link is restored where that leads. */
static const char *
destination(const struct job_turn *t)
{
	const struct volume_report *r = homes_report(t->v, t->j->node_id);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, t->j->as) : NULL;

	return f != NULL && str_starts(str_or(f->leads_to, ""), "/")
		       ? f->leads_to
		       : t->j->as;
}

static void
pack_order(struct job_turn *t, const char *credentials, const char *image_error,
	   struct buf *out)
{
	const struct backup_target *target = jobs_target(t);
	const struct backup_job *j = t->j;
	char password[DIGEST_LEN + 1], owner_password[DIGEST_LEN + 1];
	struct backup_order o = {
		j->verb,
		j->of.kind,
		location(target->repository, j->of.repository, t->a),
		password,
		credentials,
		.snapshot = j->snapshot,
		.at = j->at,
		.may_replace = !j->recovers && t->o != NULL,
		.is_live = j->policy.mode == BACKUP_LIVE,
		.options = j->options,
		.owner = location(target->repository, BACKUP_OWNER, t->a),
		.owner_password = owner_password,
		.probes = j->probes,
		.marks_copy = j->marks_copy,
		.verifies = j->verifies,
		.image_error = image_error,
	};

	series_digest(target->key, BACKUP_OWNER, owner_password);
	series_digest(target->key, j->of.repository, password);
	if (j->of.kind == BACKUP_OF_IMAGE)
		o.image = o.tag = j->of.name;
	if (j->verb == BACKUP_SAVE)
		describe_save(t, &o);
	if (str_starts(str_or(j->as, ""), "/"))
		o.folder = strrchr(destination(t), '/') + 1;
	if (j->source == NULL)
		evidence_describe(t, &o);
	model_pack(&backup_order_type, &o, out);
	mem_wipe(password, sizeof(password));
	mem_wipe(owner_password, sizeof(owner_password));
}

/* ---- the task ------------------------------------------------------------ */

static const char *
source_of(const struct volume_fact *f, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	model_json_write(&volume_fact_type, f, &text);
	return arena_printf(a, SYSTEM_SOURCE_COPY "%s", buf_cstr(&text));
}

static void
mount_to_save(struct job_turn *t, struct system_task *s)
{
	const struct backup_job *j = t->j;
	const struct volume_fact f = { j->policy.mode == BACKUP_PAUSE
					       ? COPY_STILL
					       : COPY_LIVE,
				       j->of.name, j->of.volume_id, j->epoch,
				       .move = str_or(j->attempt_id, j->run) };
	bool as_is = f.role == COPY_LIVE && t->o->kind == VOLUME_FOLDER;

	system_mount(s, as_is ? f.name : source_of(&f, t->a), BACKUP_DATA, t->a)
		->read_only = true;
}

/* A folder is restored next to its final path, so that one rename puts it in
 * place. */
static void
mount_to_restore(struct job_turn *t, struct system_task *s)
{
	const struct backup_job *j = t->j;
	struct volume_fact f = { COPY_INCOMING, j->as, j->of.volume_id,
				 j->next_epoch, .move = j->head.id };
	const char *to = destination(t), *last = strrchr(to, '/');
	struct mount *m;

	if (!backup_job_commits(j))
		f = (struct volume_fact){ COPY_INCOMING, j->as,
					  j->delivery->volume_id,
					  j->delivery->epoch, .move = j->run };
	if (last != NULL)
		m = system_mount(
			s, arena_strndup(t->a, to, (size_t)(last - to) + 1),
			BACKUP_INTO, t->a);
	else
		m = system_mount(s, source_of(&f, t->a),
				 BACKUP_INTO BACKUP_DATA, t->a);
	m->bind->create_mountpoint = true;
	f.complete = true;
	if (j->marks_copy)
		(void)system_mount(s, source_of(&f, t->a), BACKUP_MARKS, t->a);
}

static void
add_mounts(struct job_turn *t, struct system_task *s)
{
	const char *target = jobs_target(t)->repository;
	const struct backup_job *j = t->j;
	bool saves = j->verb == BACKUP_SAVE;

	*array_add(&s->container.mounts, t->a) =
		(struct mount){ MOUNT_TMPFS, .target = BACKUP_HOME };
	system_mount(s, SYSTEM_SOURCE_CACHE, BACKUP_CACHE, t->a)
		->bind->create_mountpoint = true;
	if (!backup_is_remote(target))
		system_mount(s, target, BACKUP_DIRECTORY, t->a)->read_only =
			!saves;
	if (j->of.kind == BACKUP_OF_IMAGE && j->verb != BACKUP_LIST)
		system_mount_api(s, saves ? OP_IMAGE_SAVE : OP_IMAGE_LOAD,
				 t->a);
	else if (j->of.kind == BACKUP_OF_STATE && saves)
		system_mount_api(s, OP_BACKUP_CREATE, t->a);
	else if (saves && !j->probes)
		mount_to_save(t, s);
	else if (j->of.kind == BACKUP_OF_VOLUME && j->verb == BACKUP_RESTORE)
		mount_to_restore(t, s);
}

/* The attributes trusted.* and most of security.* need this capability. A host
 * that forbids it has no task that could use them. */
static void
allow_attributes(struct job_turn *t, const struct node_object *n,
		 struct system_task *s)
{
	struct container_spec wanted = { 0 };
	struct err ignored;

	*array_add(&wanted.capability_add, t->a) = "CAP_SYS_ADMIN";
	if (t->j->of.kind == BACKUP_OF_VOLUME &&
	    (t->j->verb != BACKUP_LIST || t->j->options.fetches) &&
	    policy_check(&(struct task_spec){ .container = &wanted },
			 &n->description, &ignored) == 0)
		s->container.capability_add = wanted.capability_add;
}

static void
start(struct job_turn *t, const struct buf *order, bool uses_host)
{
	const struct node_object *n = homes_node(t->v, t->j->node_id);
	const char *argv[] = { SYSTEM_PROGRAM, "backup-job" };
	struct system_task s = {
		FEATURE,
		n->head.id,
		{ backup_image_of(state_cluster(t->v->state)),
		  .command = { argv, ARRAY_LEN(argv) },
		  .hostname = BACKUP_HOSTNAME, .user = "0", .dir = "/",
		  .oom_score_adj = OOM_SCORE,
		  .host = &(struct host_config){ .cpu_shares = CPU_SHARES } },
		(int64_t)max_u64(n->description.resources.memory_bytes / 2,
				 MEMORY_MIN),
		{ (const uint8_t *)order->p, order->len },
		.lasts = false,
	};
	struct backup_job *j = jobs_edit(t);

	/* A user is waiting for these few files. */
	if (j->options.browses || j->options.fetches)
		s.container.host->cpu_shares = 0;
	if (uses_host) {
		s.container.image = SYSTEM_OWN_IMAGE;
		system_mount(&s, "/", BACKUP_HOST, t->a)->read_only = true;
	}
	add_mounts(t, &s);
	allow_attributes(t, n, &s);
	j->task_id = j->restic_id = jobs_copy(t, system_start(t->p, &s));
}

/* image_error is as in struct backup_order. */
static void
begin(struct job_turn *t, const char *image_error)
{
	const struct backup_target *target = jobs_target(t);
	owned(buf_fini) struct buf order = { .secret = true };
	owned(arena_wipe) struct arena a = { 0 };
	const char *credentials = restic_credentials(t->v->state, target, &a);

	if (credentials == NULL) {
		jobs_fail(t,
			  "the secret %s with the backup target's credentials "
			  "no longer exists: create it again",
			  target->secret);
		return;
	}
	pack_order(t, credentials, image_error, &order);
	start(t, &order, image_error != NULL);
}

/* ---- the result ---------------------------------------------------------- */

/* Joins the task's last lines that have this prefix. */
static const char *
said(struct job_turn *t, const char *prefix)
{
	const char *text = "";

	for (uint32_t i = 0;
	     t->task != NULL && i < t->task->status.last_lines.count; i++) {
		const char *line = str_or(t->task->status.last_lines.v[i], "");

		if (str_starts(line, prefix))
			text = arena_printf(t->a, "%s%s", text,
					    line + strlen(prefix));
	}
	return text;
}

/* For a task that has given no reason itself. */
static const char *
explain(struct job_turn *t, const char *why)
{
	const struct container_status *c =
		t->task != NULL ? t->task->status.container : NULL;

	if (c != NULL && c->exit_code == 1)
		return NO_RESULT;
	if (c != NULL && c->exit_code > 128)
		return arena_printf(t->a, "restic was killed: %s; try again",
				    why);
	return arena_printf(t->a, "cannot run restic on %s: %s%s",
			    node_name(homes_node(t->v, t->j->node_id)), why,
			    old_says(why, PHRASE_NO_IMAGE)
				    ? "; load an image that contains restic, "
				      "and select it with --backup-image"
				    : "");
}

static struct backup_facts
facts_of(struct job_turn *t)
{
	const char *text = said(t, BACKUP_SAYS_FACTS);
	struct backup_facts f = { 0 };
	struct err ignored;

	/* A job that failed early has reported none. */
	(void)model_json_read(&backup_facts_type, text, strlen(text), t->a, &f,
			      &ignored);
	return f;
}

/* The name is more likely to be wrong than the target, if the cluster knows no
 * backup of it either. */
static const char *
blame_name(struct job_turn *t, const char *code, const char *err)
{
	const char *suffix = arena_printf(t->a, "_%s", t->j->of.name);
	const struct volumes all = homes_all(t->v);

	if (t->j->of.kind != BACKUP_OF_VOLUME || t->j->source != NULL ||
	    series_get(t->v, &t->j->of) != NULL ||
	    failure_reason(code, err) != REASON_NO_REPOSITORY)
		return err;
	for (uint32_t i = 0; i < all.count; i++)
		if (str_ends(all.v[i]->name, suffix))
			return arena_printf(
				t->a, "it has no backup: did you mean %s?",
				all.v[i]->name);
	return "it has no backup: \"swarm backup ls --all\" lists all known "
	       "backups";
}

/* A backup is good even if older ones could not be deleted afterwards. */
static void
finish(struct job_turn *t, const char *why)
{
	const char *done = said(t, BACKUP_SAYS_DONE);
	const struct backup_facts facts = facts_of(t);
	size_t len = strcspn(done, " ");
	struct backup_job *j = jobs_edit(t);

	if (time_parse(arena_strndup(t->a, done, len), &j->data_at))
		j->result = jobs_copy(t, done + len + (done[len] == ' '));
	if (*why != '\0')
		jobs_fail(t, "%s",
			  blame_name(t, facts.reason,
				     str_or(said(t, BACKUP_SAYS_ERROR),
					    explain(t, why))));
	else if (j->data_at == 0)
		jobs_fail(t, NO_RESULT);
	else
		system_confirm(t->p, SYSTEM_IMAGE_BACKUP, t->task,
			       facts.version);
	if (j->probes) {
		j->data_at = 0;
		j->result = NULL;
	}
	if (j->source == NULL)
		evidence_note(t, &facts);
	if (j->inquires)
		inquiry_note(t, &facts);
	if (j->verb == BACKUP_RESTORE && id_valid(str_or(facts.run, "")))
		j->made_by = jobs_copy(t, facts.run);
	if (j->probes && str_empty(j->err)) {
		j->probes = false;
		j->task_id = NULL;
		j->phase_at = t->v->now.wall_ns;
	} else {
		jobs_advance(t);
	}
}

/* Without a registry, the image with restic is only in the backups. The host's
 * own restic then reads the state and that image. */
static bool
falls_back_to_host(const struct job_turn *t)
{
	const struct backup_job *j = t->j;

	return j->verb == BACKUP_RESTORE &&
	       (backups_only_fetch(t->v->state) ||
		series_is_restic(t->v->state, &j->of)) &&
	       t->task != NULL && t->task->status.state == TASK_REJECTED &&
	       str_empty(t->task->status.image_id) &&
	       !str_eq(t->task->spec.container->image, SYSTEM_OWN_IMAGE);
}

void
restic_step(struct job_turn *t)
{
	const char *why;

	if (str_empty(t->j->task_id)) {
		begin(t, NULL);
		return;
	}
	why = jobs_outcome(t);
	if (why != NULL && falls_back_to_host(t))
		begin(t, why);
	else if (why != NULL)
		finish(t, why);
}
