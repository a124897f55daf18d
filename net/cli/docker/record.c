/* record.c - keeps a migration's record in Docker, as the label of an empty
 * volume. Labels cannot change, so each version is a volume of its own, and the
 * highest number counts. See docker_impl.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "net/cli/docker/docker_impl.h"

#define CONTENT "swarm.migration.record"

/* clang-format off */
#define THIS struct stopped
LOCAL_TYPE(stopped, "Stopped",
	STRING(docker_id, "Docker", 1, 0),
	STRING(id, "ID", 2, 0),
	STRING(restart, "Restart", 3, OMIT),
	BOOL(is_service, "Service", 4, OMIT),
	BOOL(ran, "Ran", 5, OMIT),
	U64(replicas, "Replicas", 6, OMIT),
	STRINGS(mounts, "Mounts", 7, OMIT));
#undef THIS

#define THIS struct pair
LOCAL_TYPE(pair, "Pair",
	STRING(docker_id, "Docker", 1, 0),
	STRING(theirs, "Theirs", 2, 0),
	STRING(node_id, "Node", 3, 0),
	STRING(ours, "Ours", 4, 0),
	BOOL(writes, "Writes", 5, OMIT),
	BOOL(is_same, "Same", 6, OMIT));
#undef THIS

#define THIS struct record
LOCAL_TYPE(record, "Migration",
	U64(phase, "Phase", 1, 0),
	U64(number, "Number", 2, 0),
	LIST(stopped, "Stopped", 3, 0, stopped),
	LIST(pairs, "Pairs", 4, 0, pair));
#undef THIS
/* clang-format on */

static int
list(struct migration *m, struct strings *ret, struct err *e)
{
	return docker_list(
		&m->dockers.v[0],
		WORDS("volume", "ls", "--quiet",
		      arena_printf(m->a, "--filter=label=" RECORD_LABEL "=%s",
				   m->stack)),
		m->a, ret, e);
}

static bool
is_whole(const struct record *r)
{
	bool is = r->phase >= PHASE_COPYING && r->phase <= PHASE_RETURNED;

	for (uint32_t i = 0; i < r->stopped.count; i++)
		is &= !str_empty(r->stopped.v[i].id);
	for (uint32_t i = 0; i < r->pairs.count; i++)
		is &= !str_empty(r->pairs.v[i].ours) &&
		      !str_empty(r->pairs.v[i].theirs);
	return is;
}

int
record_fetch(struct migration *m, struct err *e)
{
	json_auto_t *all = NULL;
	struct strings names;
	int r = list(m, &names, e);

	m->found = (struct record){ 0 };
	if (r == 0 && names.count > 0)
		r = docker_json(
			&m->dockers.v[0],
			docker_words(WORDS("volume", "inspect"), &names, m->a),
			&all, e);
	for (size_t i = 0; i < json_array_size(all); i++) {
		const char *text = str_or(
			survey_label(json_array_get(all, i), "Labels", CONTENT),
			"");
		struct record x;

		if (model_json_read(&record_type, text, strlen(text), m->a, &x,
				    e) < 0 ||
		    !is_whole(&x))
			return err_set(e, -EPROTO,
				       "the label " CONTENT " of Docker's "
				       "volume %s is damaged: remove that "
				       "volume, which is empty",
				       names.v[i]);
		if (x.number > m->found.number)
			m->found = x;
	}
	return r;
}

static int
remove_all(struct migration *m, const struct strings *names, struct err *e)
{
	return names->count == 0 ? 0
				 : docker_do(&m->dockers.v[0],
					     docker_words(WORDS("volume", "rm"),
							  names, m->a),
					     e);
}

int
record_store(struct migration *m, struct err *e)
{
	owned(buf_fini) struct buf label = { 0 };
	struct strings older;
	struct err ignored; /* the highest number counts */
	int r = list(m, &older, e);

	m->next.number = max_u64(m->next.number, m->found.number) + 1;
	buf_puts(&label, "--label=" CONTENT "=");
	model_json_write(&record_type, &m->next, &label);
	r = r
		    ?: docker_do(
			       &m->dockers.v[0],
			       WORDS("volume", "create", buf_cstr(&label),
				     arena_printf(m->a,
						  "--label=" RECORD_LABEL "=%s",
						  m->stack),
				     arena_printf(m->a,
						  "swarm-migration.%s.%llu",
						  m->stack,
						  (unsigned long long)
							  m->next.number)),
			       e);
	if (r == 0)
		(void)remove_all(m, &older, &ignored);
	return r;
}

int
record_remove(struct migration *m, struct err *e)
{
	struct strings names;

	return list(m, &names, e) ?: remove_all(m, &names, e);
}
